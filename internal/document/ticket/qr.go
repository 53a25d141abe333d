package ticket

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"

	"rsc.io/qr/coding"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// quietZone is the empty border around a QR code, in modules (the code's small squares). ISO/IEC 18004 requires 4.
const quietZone = 4

// svgCodeMax limits the length of the encoded text. Ticket codes have 122 characters.
const svgCodeMax = 512

// WriteSVG writes code as a QR code in SVG. It is always black on white, as scanners require, and stays readable if up
// to 15% is damaged. label is the text for screen readers.
func WriteSVG(w io.Writer, code, label string) error {
	if len(code) == 0 || len(code) > svgCodeMax {
		return &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "draw ticket",
			Field:   "code",
			Message: fmt.Sprintf("the code must have 1 to %d characters", svgCodeMax),
		}
	}
	drawn, err := encode(code)
	if err != nil {
		return err
	}
	// Each run of black modules is a line through their centres. A code has about a thousand, so they are written in the
	// shortest form, and without Fprintf.
	path := make([]byte, 0, 2*drawn.Size*drawn.Size)
	add := func(before string, n int) { path = strconv.AppendInt(append(path, before...), int64(n), 10) }
	for y := range drawn.Size {
		add("M", quietZone)
		add(" ", y+quietZone)
		path = append(path, ".5"...)
		for x, pen := 0, 0; x < drawn.Size; x++ {
			from := x
			for x < drawn.Size && drawn.Black(x, y) {
				x++
			}
			if x > from {
				add("m", from-pen)
				add(" 0h", x-from)
				pen = x
			}
		}
	}
	side := drawn.Size + 2*quietZone
	_, err = fmt.Fprintf(
		w,
		`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" role="img" aria-label="%s" shape-rendering="crispEdges">`+
			`<path fill="#fff" d="M0 0h%dv%dH0z"/><path stroke="#000" d="%s"/></svg>`,
		side,
		side,
		escape.Replace(label),
		side,
		side,
		path,
	)
	return err
}

// plans has a *coding.Plan for each coding.Version that has been used. Making one takes longer than using it.
var plans sync.Map

// encode returns the smallest QR code of level M for a text of at most svgCodeMax bytes.
func encode(text string) (*coding.Code, error) {
	var data coding.Encoding = coding.String(text)
	if coding.Alpha(text).Check() == nil {
		data = coding.Alpha(text)
	}
	version := coding.Version(coding.MinVersion)
	for data.Bits(version) > 8*version.DataBytes(coding.M) {
		version++
	}
	plan, ok := plans.Load(version)
	if !ok {
		made, err := coding.NewPlan(version, coding.M, 0)
		if err != nil {
			return nil, err
		}
		plan, _ = plans.LoadOrStore(version, made)
	}
	return plan.(*coding.Plan).Encode(data)
}

// escape makes text safe to use in an XML attribute.
var escape = strings.NewReplacer("&", "&amp;", `"`, "&quot;", "<", "&lt;", ">", "&gt;")
