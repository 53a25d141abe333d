package tidy

import (
	"image/color"
	"image/png"
	"os"
	"path/filepath"
	"testing"
)

// A screenshot with text has many shades, because the browser smooths the edges of letters.
func TestNoImageIsBlank(t *testing.T) {
	const coloursMin = 16
	t.Chdir(root)
	names, err := filepath.Glob("docs/images/*.png")
	must(t, err)
	if len(names) == 0 {
		t.Fatal("no images were found")
	}
	for _, name := range names {
		if n := countColours(t, name); n < coloursMin {
			t.Errorf("%s has only %d colours: run make images, and look at it, want at least %v", name, n, coloursMin)
		}
	}
}

func countColours(t *testing.T, name string) int {
	file, err := os.Open(name)
	must(t, err)
	defer file.Close()
	image, err := png.Decode(file)
	must(t, err)
	colours := map[color.Color]bool{}
	for y := range image.Bounds().Dy() {
		for x := range image.Bounds().Dx() {
			colours[image.At(x, y)] = true
		}
	}
	return len(colours)
}
