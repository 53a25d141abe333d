package photo

import (
	"image"
	"image/color"
)

const (
	// samplesPerSide is the size of the grid of pixels that MainColour looks at.
	samplesPerSide = 64
	// hueSteps divides the colour wheel. A step counts together with its two neighbours.
	hueSteps = 24
)

// MainColour returns the colour by which an image is remembered: the average of its most prominent hue. Strong colours
// count more than dull ones, and transparent parts not at all. An image without colours gives black. A call needs
// DecodeBytes of memory.
func MainColour(data []byte) (rgb [3]uint8, err error) {
	img, _, err := decode(data, errFormat)
	if err != nil {
		return rgb, err
	}
	hues := sampleHues(img)
	var best colourSum
	for step := range hueSteps {
		var near colourSum
		for _, offset := range []int{hueSteps - 1, 0, 1} {
			near.add(hues[(step+offset)%hueSteps])
		}
		if near.weight > best.weight {
			best = near
		}
	}
	for i, sum := range best.channels {
		rgb[i] = uint8(sum / max(best.weight, 1))
	}
	return rgb, nil
}

// colourSum adds up colours, each multiplied by its weight.
type colourSum struct {
	channels [3]int64
	weight   int64
}

func (s *colourSum) add(other colourSum) {
	s.weight += other.weight
	for i, channel := range other.channels {
		s.channels[i] += channel
	}
}

// sampleHues sorts a grid of an image's pixels by their hue.
func sampleHues(img image.Image) (hues [hueSteps]colourSum) {
	bounds := img.Bounds()
	for row := range samplesPerSide {
		for column := range samplesPerSide {
			x := bounds.Min.X + (2*column+1)*bounds.Dx()/(2*samplesPerSide)
			y := bounds.Min.Y + (2*row+1)*bounds.Dy()/(2*samplesPerSide)
			pixel := color.NRGBAModel.Convert(img.At(x, y)).(color.NRGBA)
			r := int64(pixel.R)
			g := int64(pixel.G)
			b := int64(pixel.B)
			chroma := max(r, g, b) - min(r, g, b)
			if chroma > 0 {
				weight := chroma * chroma * int64(pixel.A)
				hues[hueStep(r, g, b, chroma)].add(colourSum{[3]int64{r * weight, g * weight, b * weight}, weight})
			}
		}
	}
	return hues
}

// hueStep returns the hue of the HSV model, from 0 to hueSteps-1. chroma must be positive.
func hueStep(r, g, b, chroma int64) int64 {
	var sixths int64 // of the wheel, times chroma
	switch max(r, g, b) {
	case r:
		sixths = 6*chroma + g - b
	case g:
		sixths = 2*chroma + b - r
	default:
		sixths = 4*chroma + r - g
	}
	return sixths * hueSteps / (6 * chroma) % hueSteps
}
