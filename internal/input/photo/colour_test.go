package photo

import (
	"bytes"
	"image"
	"image/color"
	"image/png"
	"testing"
)

func TestMainColourIsTheMostProminentHue(t *testing.T) {
	red := color.NRGBA{200, 20, 40, 255}
	green := color.NRGBA{10, 160, 90, 255}
	blue := color.NRGBA{30, 60, 210, 255}
	grey := color.NRGBA{128, 128, 128, 255}
	beige := color.NRGBA{235, 228, 215, 255}
	for name, c := range map[string]struct {
		stripes []color.NRGBA
		want    [3]uint8
	}{
		"the larger part":             {[]color.NRGBA{red, blue, blue, green}, [3]uint8{30, 60, 210}},
		"a strong colour on paper":    {[]color.NRGBA{beige, beige, green, beige}, [3]uint8{10, 160, 90}},
		"transparent parts":           {[]color.NRGBA{{0, 0, 255, 0}, red}, [3]uint8{200, 20, 40}},
		"hues on both sides of a red": {[]color.NRGBA{{200, 0, 20, 255}, {200, 20, 0, 255}, {0, 0, 220, 255}, grey}, [3]uint8{200, 10, 10}},
		"no colour":                   {[]color.NRGBA{grey}, [3]uint8{}},
	} {
		img := image.NewNRGBA(image.Rect(0, 0, len(c.stripes), 1))
		for x, stripe := range c.stripes {
			img.SetNRGBA(x, 0, stripe)
		}
		var file bytes.Buffer
		if err := png.Encode(&file, img); err != nil {
			t.Fatal(err)
		}
		if got, err := MainColour(file.Bytes()); got != c.want || err != nil {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, c.want)
		}
	}
	if _, err := MainColour([]byte("no image")); err == nil {
		t.Error("a text has a colour")
	}
}
