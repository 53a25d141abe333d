package pdf

import (
	"bytes"
	"compress/zlib"
	"fmt"
	"image"
	"image/jpeg"
	"slices"
	"strconv"
)

// Image is an opaque image, ready to be put into documents (section 8.9). It does not change.
type Image struct {
	Size   image.Point // in pixels
	object []byte
}

// NewPhoto compresses an image as a JPEG.
func NewPhoto(img *image.RGBA) *Image {
	var data bytes.Buffer
	_ = jpeg.Encode(&data, img, &jpeg.Options{Quality: 75}) // fails only beyond 65,535 pixels a side
	return newImage(img.Rect.Size(), "DCTDecode", data.Bytes())
}

// NewDrawing compresses an image without loss, which keeps the edges of a logo sharp.
func NewDrawing(img *image.RGBA) *Image {
	var rgb []byte
	for y := img.Rect.Min.Y; y < img.Rect.Max.Y; y++ {
		for x := img.Rect.Min.X; x < img.Rect.Max.X; x++ {
			c := img.RGBAAt(x, y)
			rgb = append(rgb, c.R, c.G, c.B)
		}
	}
	var data bytes.Buffer
	w := zlib.NewWriter(&data)
	_, _ = w.Write(rgb) // a bytes.Buffer does not fail
	_ = w.Close()
	return newImage(img.Rect.Size(), "FlateDecode", data.Bytes())
}

func newImage(size image.Point, filter string, data []byte) *Image {
	return &Image{Size: size, object: fmt.Appendf(nil, "<</Subtype/Image/Width %d/Height %d/ColorSpace/DeviceRGB"+
		"/BitsPerComponent 8/Filter/%s/Length %d>>stream\n%s\nendstream", size.X, size.Y, filter, len(data), data)}
}

// Image draws an image into a rectangle. The file has each image once, however often it is drawn.
func (d *Document) Image(x, y, width, height float64, img *Image) {
	if !slices.Contains(d.images, img) {
		d.images = append(d.images, img)
	}
	d.op("q")
	d.op("cm", width, 0, 0, height, x, d.height-y-height)
	d.op("/I" + strconv.Itoa(slices.Index(d.images, img)) + " Do Q")
}
