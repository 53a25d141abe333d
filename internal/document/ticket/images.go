package ticket

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"image"
	"image/color"
	_ "image/jpeg" // the formats of images and logos
	_ "image/png"
	"time"

	"golang.org/x/image/draw"
	_ "golang.org/x/image/webp"

	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
)

// This file prepares logos and images for tickets. That takes longer than a ticket, so each is prepared once. A
// image that cannot be read is left out: the ticket is good without it.

const (
	imagesKeptFor = time.Hour
	imagesMax     = 256 // of at most about 100 KB
	// imagePixelsMax bounds the memory for decoding. The dashboard stores no larger image.
	imagePixelsMax = 1600 * 1600
	bannerScale    = 2 // pixels for a point
)

// logo returns an organization's logo on its ground, or nil.
func (p *Printer) logo(b *brand.Brand) *pdf.Image {
	file := b.RasterLogo()
	if file == nil {
		return nil
	}
	read := func() ([]byte, error) { return file, nil }
	return p.image("logo "+b.Organization+" "+b.Profile.Logo.Hash, read, func(logo image.Image) *pdf.Image {
		box := logo.Bounds()
		ground := image.NewUniform(color.White)
		if plate, ok := brand.ParseColour(brand.Plate(b.Profile.Logo.Ink, false)); ok {
			ground = image.NewUniform(rgba(plate))
			box = box.Inset(-box.Dy() / 6)
		}
		flat := image.NewRGBA(box)
		draw.Draw(flat, box, ground, image.Point{}, draw.Src)
		draw.Draw(flat, logo.Bounds(), logo, logo.Bounds().Min, draw.Over)
		return pdf.NewDrawing(flat)
	})
}

// banner returns the middle of the event's image in the shape of a ticket's head, or nil.
func (p *Printer) banner(set Set) *pdf.Image {
	described := set.Spec.Details.Poster()
	if set.Image == nil || described.Width == 0 {
		return nil
	}
	read := func() ([]byte, error) {
		file, err := set.Image()
		if err == nil && sha256.Sum256(file) != described.Hash {
			err = errors.New("the image is being replaced")
		}
		return file, err
	}
	key := "image " + set.Spec.Organization + " " + string(described.Hash[:]) // any event can name any hash
	return p.image(key, read, func(img image.Image) *pdf.Image {
		all := img.Bounds()
		size := image.Pt(min(all.Dx(), all.Dy()*cardWidth/bannerHeight), min(all.Dy(), all.Dx()*bannerHeight/cardWidth+1))
		middle := image.Rectangle{Max: size}.Add(all.Min).Add(all.Size().Sub(size).Div(2))
		small := image.NewRGBA(image.Rect(0, 0, bannerScale*cardWidth, bannerScale*bannerHeight))
		draw.Draw(small, small.Rect, image.White, image.Point{}, draw.Src)
		draw.BiLinear.Scale(small, small.Rect, img, middle, draw.Over, nil)
		return pdf.NewPhoto(small)
	})
}

// image returns what prepare has made of the file under a key.
func (p *Printer) image(key string, read func() ([]byte, error), prepare func(image.Image) *pdf.Image) *pdf.Image {
	p.limitImages.Do(func() { p.images.Max = imagesMax })
	prepared, _ := p.images.Load(context.Background(), key, func() (*pdf.Image, time.Duration, error) {
		file, err := read()
		if err != nil {
			return nil, 0, err
		}
		size, _, err := image.DecodeConfig(bytes.NewReader(file))
		if pixels := size.Width * size.Height; err != nil || pixels == 0 || pixels > imagePixelsMax {
			return nil, imagesKeptFor, nil
		}
		decoded, _, err := image.Decode(bytes.NewReader(file))
		if err != nil {
			return nil, imagesKeptFor, nil
		}
		return prepare(decoded), imagesKeptFor, nil
	})
	return prepared
}
