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

// Image is an opaque picture, ready to be put into documents (section 8.9). It does not change.
type Image struct {
	Size   image.Point // in pixels
	object []byte
}

// NewPhoto compresses a picture as a JPEG.
func NewPhoto(picture *image.RGBA) *Image {
	var data bytes.Buffer
	_ = jpeg.Encode(&data, picture, &jpeg.Options{Quality: 75}) // fails only beyond 65,535 pixels a side
	return newImage(picture.Rect.Size(), "DCTDecode", data.Bytes())
}

// NewDrawing compresses a picture without loss, which keeps the edges of a logo sharp.
func NewDrawing(picture *image.RGBA) *Image {
	var rgb []byte
	for y := picture.Rect.Min.Y; y < picture.Rect.Max.Y; y++ {
		for x := picture.Rect.Min.X; x < picture.Rect.Max.X; x++ {
			c := picture.RGBAAt(x, y)
			rgb = append(rgb, c.R, c.G, c.B)
		}
	}
	var data bytes.Buffer
	w := zlib.NewWriter(&data)
	_, _ = w.Write(rgb) // a bytes.Buffer does not fail
	_ = w.Close()
	return newImage(picture.Rect.Size(), "FlateDecode", data.Bytes())
}

func newImage(size image.Point, filter string, data []byte) *Image {
	return &Image{Size: size, object: fmt.Appendf(nil, "<</Subtype/Image/Width %d/Height %d/ColorSpace/DeviceRGB"+
		"/BitsPerComponent 8/Filter/%s/Length %d>>stream\n%s\nendstream", size.X, size.Y, filter, len(data), data)}
}

// Image draws a picture into a rectangle. The file has each picture once, however often it is drawn.
func (d *Document) Image(x, y, width, height float64, picture *Image) {
	if !slices.Contains(d.images, picture) {
		d.images = append(d.images, picture)
	}
	d.op("q")
	d.op("cm", width, 0, 0, height, x, d.height-y-height)
	d.op("/I" + strconv.Itoa(slices.Index(d.images, picture)) + " Do Q")
}
