package eventfile

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"image"
	"image/png"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

const hamlet = smallest + `show: hamlet
description: |
  The *Danish* play.

  In four acts.
image: hamlet.png
venue: {name: Stadttheater, address: "Theaterplatz 1, 10115 Berlin, Germany", time_zone: Europe/Berlin}
doors: 2027-03-12 18:45
starts: 2027-03-12 19:30
ends: 2027-03-12T22:15:00+01:00
performers: [Ensemble, "1984"]
contact: {name: Stadttheater, email: tickets@example.org}
`

func grayPNG(t *testing.T, width, height int) []byte {
	var img bytes.Buffer
	must(t, png.Encode(&img, image.NewGray(image.Rect(0, 0, width, height))))
	return img.Bytes()
}

func TestDetailsAreReadAndWritten(t *testing.T) {
	img := grayPNG(t, 160, 90)
	folder := fstest.MapFS{"hamlet.png": {Data: img}}
	file, err := ParseIn(folder, "hamlet.yaml", []byte(hamlet))
	must(t, err)
	want := eventspec.Details{
		Show:        "hamlet",
		Description: "The *Danish* play.\n\nIn four acts.\n",
		Image:       eventspec.Image{Hash: sha256.Sum256(img), Width: 160, Height: 90},
		Venue:       eventspec.Venue{Name: "Stadttheater", Address: "Theaterplatz 1, 10115 Berlin, Germany"},
		// 18:45 in Berlin is 17:45 UTC.
		Doors:  eventspec.LocalTime{UnixMs: 1_804_873_500_000, Local: "2027-03-12 18:45"},
		Starts: eventspec.LocalTime{UnixMs: 1_804_876_200_000, Local: "2027-03-12 19:30"},
		Ends:   eventspec.LocalTime{UnixMs: 1_804_886_100_000},
		Performers: []string{
			"Ensemble",
			"1984",
		},
		Contact: eventspec.Contact{Name: "Stadttheater", Email: "tickets@example.org"},
	}
	if !reflect.DeepEqual(file.Spec.Details, want) || file.Spec.TimeZone.Name != "Europe/Berlin" ||
		!bytes.Equal(file.Image, img) {
		t.Errorf("got  %+v\nwant %+v", file.Spec.Details, want)
	}
	roundTrip(t, file.Spec)
}

func TestADateHasItsOwnTitleTextAndImage(t *testing.T) {
	own := grayPNG(t, 32, 18)
	folder := fstest.MapFS{"show.png": {Data: grayPNG(t, 16, 9)}, "gala.png": {Data: own}}
	text := showFile + `  - {starts: 2027-04-01 20:00, title: Gala, description: With a talk., image: gala.png}
  - {starts: 2027-04-02 20:00, title: Hamlet, image: gala.png}
description: The play.
image: show.png
`
	file, err := ParseIn(folder, "show", []byte(text))
	must(t, err)
	if len(file.DateImages) != 1 || !bytes.Equal(file.DateImages[0], own) {
		t.Errorf("the file has %d images of dates, want the one that two of them name", len(file.DateImages))
	}
	again, err := file.Describe().Build()
	must(t, err)
	var got []string
	for _, e := range again.Events()[4:] {
		got = append(got, fmt.Sprintf("%s %q %d", e.FullTitle(), e.Details.About(), e.Details.Poster().Width))
	}
	want := []string{`Hamlet "The play." 16`, `Gala · Hamlet "With a talk.\n\nThe play." 32`, `Hamlet "The play." 32`}
	if !slices.Equal(got, want) {
		t.Errorf("the dates are %q, want %q", got, want)
	}

	_, err = ParseIn(folder, "show", []byte(strings.Replace(text, "Gala", strings.Repeat("a", eventspec.TitleMax+1), 1)))
	if errs := Errors(err); len(errs) != 1 || errs[0].Field != "dates[5].title" {
		t.Errorf("a title that is too long: %v", err)
	}
}

func TestErrorsOfDetailsNameLineAndField(t *testing.T) {
	folder := fstest.MapFS{
		"page.png":  {Data: []byte("<html>")},
		"large.jpg": {Data: make([]byte, command.ImageBytesMax+1)},
		"wide.png":  {Data: grayPNG(t, imageSideMax+1, 1)},
		"cut.png":   {Data: grayPNG(t, 9, 9)[:40]},
	}
	for _, c := range []struct{ line, want string }{
		{"image: page.png", "x.yaml:7: image: page.png is not a JPEG, PNG or WebP image"},
		{"image: cut.png", "x.yaml:7: image: cut.png is not"},
		{"image: wide.png", "x.yaml:7: image: wide.png has 6001 × 1 pixels, at most 6000"},
		{"image: large.jpg", "x.yaml:7: image: large.jpg has 513 KiB, at most 512"},
		{"image: none.jpg", "file does not exist"},
		{"image: ../page.png", "the name is relative to the event file"},
		{"image: {sha256: abc, width: 1, height: 1}", `x.yaml:7: image: "abc" is not a SHA-256`},
		{"venue: {time_zone: Europe/Berln}", `x.yaml:7: venue.time_zone: there is no time zone "Europe/Berln"`},
		{"starts: 2027-03-12 19:30", "x.yaml:7: starts: "},
		{"starts: tomorrow", "x.yaml:7: starts: "},
		{"contact: {email: nobody}", "x.yaml:7: contact.email: "},
		{"performers: [A, '']", "x.yaml:7: performers[1]: "},
		{"description: " + strings.Repeat("x", eventspec.DescriptionMax+1), "x.yaml:7: description: 16385 characters, at most 16384"},
	} {
		_, err := ParseIn(folder, "x.yaml", []byte(smallest+c.line+"\n"))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.60s\ngot  %v\nwant %s", c.line, err, c.want)
		}
	}
	if _, err := Parse("x.yaml", []byte(smallest+"image: page.png\n")); err == nil {
		t.Error("an image was accepted without a folder")
	}
}
