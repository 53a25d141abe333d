package photo

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/jpeg"
	"image/png"
	"strings"
	"testing"
)

func TestABaselineJPEGMayHaveMorePixels(t *testing.T) {
	for _, c := range []struct {
		frame byte // the marker
		side  uint16
		says  string
	}{{0xc0, 8000, "at most 64 megapixels"}, {0xc2, 5000, "at most 25 megapixels"}} {
		var file bytes.Buffer
		if err := jpeg.Encode(&file, image.NewGray(image.Rect(0, 0, 8, 8)), nil); err != nil {
			t.Fatal(err)
		}
		data := file.Bytes()
		header := data[bytes.Index(data, []byte{0xff, 0xc0}):]
		header[1] = c.frame
		binary.BigEndian.PutUint16(header[5:], c.side)
		binary.BigEndian.PutUint16(header[7:], c.side)
		if _, _, err := checkHeader(data, errFormat); err != nil {
			t.Errorf("%d pixels square: %v", c.side, err)
		}
		binary.BigEndian.PutUint16(header[7:], c.side+1)
		if _, err := Fit(data); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("with one more column: %v, want %q", err, c.says)
		}
	}
}

func TestAWideLogoShrinksWhenItIsStored(t *testing.T) {
	for width, wantHeight := range map[int]uint16{logoWidthMax: 20, 2 * logoWidthMax: 10} {
		var file bytes.Buffer
		if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, width, 20))); err != nil {
			t.Fatal(err)
		}
		if _, logo, err := FitLogo(file.Bytes()); err != nil || logo.Width != logoWidthMax || logo.Height != wantHeight {
			t.Errorf("%d × 20 becomes %d × %d: %v", width, logo.Width, logo.Height, err)
		}
	}
}
