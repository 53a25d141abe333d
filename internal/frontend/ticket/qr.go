package ticket

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"rsc.io/qr"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// quietZone is the empty border around a QR code, in modules (the code's small squares). ISO/IEC 18004 requires 4.
const quietZone = 4

// svgCodeMax limits the length of the encoded text. Ticket codes have 160 characters.
const svgCodeMax = 512

// WriteSVG writes code as a QR code in SVG. It is always black on white, as scanners require, and stays readable if up
// to a quarter is damaged. label is the text for screen readers.
func WriteSVG(w io.Writer, code, label string) error {
	if len(code) == 0 || len(code) > svgCodeMax {
		return &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "draw ticket",
			Field:   "code",
			Message: fmt.Sprintf("the code must have 1 to %d characters", svgCodeMax),
		}
	}
	drawn, err := qr.Encode(code, qr.Q)
	if err != nil {
		return err
	}
	path := make([]byte, 0, 4*drawn.Size*drawn.Size)
	add := func(before string, n int) { path = strconv.AppendInt(append(path, before...), int64(n), 10) }
	for y := range drawn.Size {
		for x := 0; x < drawn.Size; x++ {
			from := x
			for x < drawn.Size && drawn.Black(x, y) {
				x++
			}
			if x > from { // a code has over a thousand of these bars, and Fprintf would take most of its time
				add("M", from+quietZone)
				add(" ", y+quietZone)
				add("h", x-from)
				add("v1h-", x-from)
				path = append(path, 'z')
			}
		}
	}
	side := drawn.Size + 2*quietZone
	_, err = fmt.Fprintf(
		w,
		`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" role="img" aria-label="%s" shape-rendering="crispEdges">`+
			`<path fill="#fff" d="M0 0h%dv%dH0z"/><path d="%s"/></svg>`,
		side,
		side,
		escape.Replace(label),
		side,
		side,
		path,
	)
	return err
}

// escape makes text safe to use in an XML attribute.
var escape = strings.NewReplacer("&", "&amp;", `"`, "&quot;", "<", "&lt;", ">", "&gt;")
