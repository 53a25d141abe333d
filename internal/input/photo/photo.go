// Package photo turns an image that an organizer uploads into one that an event can have.
package photo

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"image/png"
	"math"

	"golang.org/x/image/draw"
	_ "golang.org/x/image/webp" // register the format

	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

const (
	// SideMax is the width and height, in pixels, that a result does not exceed.
	SideMax = 1600
	// These limit the memory for decoding to about 400 MB. A baseline JPEG, as cameras write it, needs the least.
	baselinePixelsMax = 64_000_000
	pixelsMax         = 25_000_000
)

var errFormat = errors.New("this is not a JPEG, PNG or WebP image, or it is damaged")

// Fit returns a JPEG, PNG or WebP image as a JPEG of at most SideMax pixels on each side and command.ImageBytesMax
// bytes. It is upright, white where the original is transparent, and has no metadata such as the place of the photo.
// Errors are sentences for the organizer. A call may take seconds, and needs FitBytes of memory.
func Fit(data []byte) ([]byte, error) {
	img, orientation, err := decode(data, errFormat)
	if err != nil {
		return nil, err
	}
	for side := SideMax; ; side = side * 4 / 5 {
		var out bytes.Buffer
		small := shrink(img, side, image.White)
		if err := jpeg.Encode(&out, upright(small, orientation), &jpeg.Options{Quality: 85}); err != nil {
			return nil, err
		}
		if out.Len() <= command.ImageBytesMax {
			return out.Bytes(), nil
		}
		img = small
	}
}

// Scale returns an upright copy of an image that is about width pixels wide: a JPEG or, if the image has transparent
// parts, a PNG. It returns data itself if that is no wider, has no more bytes, or cannot be decoded. A call needs
// FitBytes of memory.
func Scale(data []byte, width int) []byte {
	img, orientation, err := decode(data, errFormat)
	if err != nil {
		return data
	}
	size := img.Bounds().Size()
	if orientation >= 5 && orientation <= 8 {
		size.X, size.Y = size.Y, size.X
	}
	if size.X <= width {
		return data
	}
	side := min(max(size.X, size.Y)*width/size.X, SideMax)
	small := upright(shrink(img, side, image.Transparent), orientation)
	var out bytes.Buffer
	if small.Opaque() {
		err = jpeg.Encode(&out, small, &jpeg.Options{Quality: 80})
	} else {
		err = png.Encode(&out, small)
	}
	if err != nil || out.Len() >= len(data) {
		return data
	}
	return out.Bytes()
}

// DecodeBytes estimates, from an image's header, the memory that image.Decode needs for it. It returns 0 for other data.
func DecodeBytes(data []byte) int64 {
	size, format, err := image.DecodeConfig(bytes.NewReader(data))
	if err != nil {
		return 0
	}
	const pngInterlaceAt = 28 // in the chunk IHDR
	perPixel := int64(4)
	switch size.ColorModel {
	case color.RGBA64Model, color.NRGBA64Model, color.Gray16Model, color.CMYKModel:
		perPixel = 8
	}
	switch _, baseline := readJPEGHeader(data); {
	case format == "jpeg" && !baseline: // all coefficients stay until the last scan
		perPixel += 11
	case format == "png" && data[pngInterlaceAt] != 0, format == "webp", format == "tiff": // these hold a second copy
		perPixel *= 2
	}
	return min(int64(size.Width), math.MaxInt32>>4) * min(int64(size.Height), math.MaxInt32>>4) * perPixel
}

// FitBytes estimates, from an image's header, the memory that Fit, FitLogo or Scale needs for it.
func FitBytes(data []byte) int64 {
	size, _, err := checkHeader(data, errFormat)
	if err != nil {
		return 0
	}
	const resultBytes = 3 * 4 * SideMax * SideMax
	halves := int64(size.Width) * int64(size.Height) * 4 / 3 // a quarter of the pixels, a sixteenth, and so on
	return DecodeBytes(data) + halves + resultBytes
}

// checkHeader returns an image's size and its Exif orientation, unless it would need too much memory.
func checkHeader(data []byte, errFormat error) (size image.Config, orientation int, err error) {
	size, _, err = image.DecodeConfig(bytes.NewReader(data))
	if err != nil || size.Width < 1 || size.Height < 1 {
		return size, 0, errFormat
	}
	orientation, baseline := readJPEGHeader(data)
	limit := pixelsMax
	if baseline {
		limit = baselinePixelsMax
	}
	if size.Width > limit/size.Height {
		return size, 0, fmt.Errorf("the image has %d × %d pixels; save it with at most %d megapixels",
			size.Width, size.Height, limit/1_000_000)
	}
	return size, orientation, nil
}

// decode returns an image that checkHeader accepts, with its Exif orientation.
func decode(data []byte, errFormat error) (_ image.Image, orientation int, err error) {
	if _, orientation, err = checkHeader(data, errFormat); err != nil {
		return nil, 0, err
	}
	img, _, err := image.Decode(bytes.NewReader(data))
	if err != nil || img.Bounds().Empty() {
		return nil, 0, errFormat
	}
	return img, orientation, nil
}

// shrink scales an image onto a ground. It at most halves the size in each pass, so that every pixel counts.
func shrink(img image.Image, sideMax int, ground image.Image) *image.RGBA {
	for {
		from := img.Bounds()
		longest := max(from.Dx(), from.Dy())
		side := min(longest, max(sideMax, longest/2))
		to := image.NewRGBA(image.Rect(0, 0, max(from.Dx()*side/longest, 1), max(from.Dy()*side/longest, 1)))
		draw.Draw(to, to.Rect, ground, image.Point{}, draw.Src)
		draw.ApproxBiLinear.Scale(to, to.Rect, img, from, draw.Over, nil)
		img = to
		if side <= sideMax {
			return to
		}
	}
}

// upright applies an Exif orientation, from 1 to 8. Cameras store a photo as the sensor saw it.
func upright(in *image.RGBA, orientation int) *image.RGBA {
	if orientation < 2 || orientation > 8 {
		return in
	}
	transposed := orientation >= 5
	mirrorX := orientation%4 >= 2
	mirrorY := orientation%4 == 3 || orientation%4 == 0
	w := in.Rect.Dx()
	h := in.Rect.Dy()
	if transposed {
		w, h = h, w
	}
	out := image.NewRGBA(image.Rect(0, 0, w, h))
	for y := range h {
		for x := range w {
			fromX := x
			fromY := y
			if mirrorX {
				fromX = w - 1 - x
			}
			if mirrorY {
				fromY = h - 1 - y
			}
			if transposed {
				fromX, fromY = fromY, fromX
			}
			out.SetRGBA(x, y, in.RGBAAt(fromX, fromY))
		}
	}
	return out
}

// readJPEGHeader walks the segments of a JPEG file (ITU T.81, annex B) up to its frame header. It returns the Exif
// orientation, or 0, and whether the image is baseline. For other formats it returns 0 and false.
func readJPEGHeader(data []byte) (orientation int, baseline bool) {
	const (
		app1             = 0xe1
		baselineFrame    = 0xc0
		progressiveFrame = 0xc2
	)
	rest, ok := bytes.CutPrefix(data, []byte{0xff, 0xd8})
	for ok && len(rest) >= 4 && rest[0] == 0xff && rest[1] >= baselineFrame && rest[1] != 0xff {
		marker := rest[1]
		end := 2 + int(binary.BigEndian.Uint16(rest[2:]))
		if marker <= progressiveFrame || marker >= 0xd0 && marker <= 0xd9 || end < 4 || end > len(rest) {
			return orientation, marker == baselineFrame
		}
		if tiff, isExif := bytes.CutPrefix(rest[4:end], []byte("Exif\x00\x00")); isExif && marker == app1 {
			orientation = readOrientation(tiff)
		}
		rest = rest[end:]
	}
	return orientation, false
}

// readOrientation finds tag 0x112 in the first directory of a TIFF structure.
func readOrientation(tiff []byte) int {
	if len(tiff) < 8 {
		return 0
	}
	var order binary.ByteOrder = binary.BigEndian
	if tiff[0] == 'I' {
		order = binary.LittleEndian
	}
	at := int64(order.Uint32(tiff[4:]))
	if at+2 > int64(len(tiff)) {
		return 0
	}
	entries := tiff[at+2:]
	for n := order.Uint16(tiff[at:]); n > 0 && len(entries) >= 12; n, entries = n-1, entries[12:] {
		if order.Uint16(entries) == 0x112 {
			return int(order.Uint16(entries[8:]))
		}
	}
	return 0
}
