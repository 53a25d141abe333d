package browser

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

// seatingPlanOf gives the test event the venue and the prices of an example.
func seatingPlanOf(t testing.TB, example []byte) func(*eventspec.Spec) {
	file, err := eventfile.ParseIn(eventexample.Files, "example.yaml", example)
	must(t, err)
	return func(s *eventspec.Spec) {
		e := &file.Spec
		s.Tiers = e.Tiers
		s.Prices = e.Prices
		s.Sections = e.Sections
		s.Shapes = e.Shapes
		s.Allocations = e.Allocations[:1]
		s.Accessible = e.Accessible
		s.Queue.Enabled = true
	}
}

// touch puts fingers on the screen, moves them through the given steps, and lifts them. A step has x and y of each.
func (v *tab) touch(what string, steps ...[]float64) {
	v.t.Helper()
	v.do(what, chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		for i, step := range append(steps, nil) {
			event := input.DispatchTouchEventParams{Type: "touchMove", TouchPoints: []*input.TouchPoint{}}
			if i == 0 {
				event.Type = "touchStart"
			} else if step == nil {
				event.Type = "touchEnd"
			}
			for j := 0; j < len(step); j += 2 {
				event.TouchPoints = append(event.TouchPoints, &input.TouchPoint{
					X:  step[j],
					Y:  step[j+1],
					ID: new(float64(j)),
				})
			}
			if _, err := cdp.Call(ctx, tab, input.DispatchTouchEvent, event); err != nil {
				return err
			}
		}
		return nil
	}))
}

// The map's view, as JavaScript expressions: CSS pixels for one unit of the plan, and the position of the plan's origin.
const (
	mapView  = `new DOMMatrix(document.querySelector('.seat-layer').style.transform)`
	mapScale = mapView + ".a"
	mapX     = mapView + ".e"
)

// A family on a phone zooms into the theatre with two fingers, takes two seats, and makes one of them a child's.
func TestBuyOnTheMapByTouch(t *testing.T) {
	v := visit(t, testShop(t, seatingPlanOf(t, eventexample.Theatre)).URL, phone)
	v.joinAndWait()
	if !eval[bool](v, `document.querySelector('#best button').getBoundingClientRect().bottom < innerHeight / 3 &&
		document.querySelector('.plan').clientHeight > innerHeight * 0.6 && document.querySelector('.to-stage').hidden`) {
		t.Error("the first screen does not begin with the best seats, followed by a large map with the stage")
	}
	v.touch("pinch", []float64{175, 520, 215, 520}, []float64{165, 520, 225, 520}, []float64{150, 520, 240, 520},
		[]float64{60, 520, 330, 520})
	v.until("seats can be pressed, and rows and the stage are named at the edges",
		`document.querySelector('.seat.available') && document.querySelector('.letters span') &&
		!document.querySelector('.to-stage').hidden`)
	before := eval[float64](v, mapX)
	v.touch("drag", []float64{200, 500}, []float64{230, 500}, []float64{260, 500})
	v.until("the map has followed the finger", fmt.Sprintf("Math.abs(%s - %f - 60) < 1", mapX, before))
	if eval[bool](v, `!document.querySelector('#held').hidden`) {
		t.Error("dragging has reserved a seat")
	}
	for n := 1; n <= 2; n++ {
		v.until("the map rests", `!document.querySelector('.seat-layer').style.contentVisibility`)
		seat := eval[int](v, `+[...document.querySelectorAll('.seat.available')].find(seat => {
			const { x, y } = seat.getBoundingClientRect(); return x > 100 && x < 300 && y > 300; }).dataset.u`)
		// A click, because a slow machine would turn a touch into a long press.
		v.do("press a seat", click(seatSelector(seat)))
		v.until("it is reserved", fmt.Sprintf(`document.querySelectorAll('#held-units select').length === %d`, n))
	}
	adults := v.text("#held-total")
	v.eval("choose the price for children", `{ const s = document.querySelector('#held-units select');
		s.selectedIndex = 1; s.dispatchEvent(new Event('change', { bubbles: true })); }`)
	v.until("the total is lower", `document.querySelector('#held-total').textContent !== '`+adults+`'`)
	total := v.text("#held-total")
	v.check("map-family")
	v.wellBehaved()
	v.do("go to the checkout", click("#held a.main"), whenShown("#pay"))
	v.untilText("the checkout has the same total", "#quote", total)
}

func TestMapZoomsByWheelAndKeyboard(t *testing.T) {
	v := visit(t, testShop(t, seatingPlanOf(t, eventexample.Arena)).URL, desktop)
	v.joinAndWait()
	whole := eval[float64](v, mapScale)
	v.do("turn the wheel", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, input.DispatchMouseEvent,
			input.DispatchMouseEventParams{Type: "mouseWheel", X: 400, Y: 500, DeltaX: 1, DeltaY: -200})
		return err
	}))
	v.until("the map is larger", fmt.Sprint(mapScale, " > 1.4 * ", whole))
	v.tabTo("the map", `document.activeElement.matches('.plan')`)
	v.do("zoom in", chromedp.KeyEvent("++"))
	v.until("the map is larger still", fmt.Sprint(mapScale, " > 3 * ", whole))
	before := eval[float64](v, mapX)
	v.do("move", chromedp.KeyEvent(kb.ArrowRight))
	v.until("the map has moved", fmt.Sprint(mapX, " < ", before))
	v.do("leave", chromedp.KeyEvent(kb.Escape))
	v.until("the whole seat map is shown", fmt.Sprint(mapScale, " === ", whole))
	v.wellBehaved()
}

// Row A of "Stalls left" has 14 seats. With the fourth taken, its first three are too few for a group of four.
func TestMapFiltersByPriceAndSeatsTogether(t *testing.T) {
	s := testShop(t, nil)
	takeSeat(t, s, 3)
	v := visit(t, s.URL, desktop)
	v.joinAndWait()
	v.openSection(0)
	v.untilText("all available seats have a neighbour", `[data-available="0"]`, "69 available")
	v.eval("ask for four", `{ const s = document.querySelector('#best-count');
		s.value = 4; s.dispatchEvent(new Event('change', { bubbles: true })); }`)
	v.untilText("three seats fewer match", `[data-available="0"]`, "66 available")
	v.until("the map shows which",
		fmt.Sprintf(`document.querySelector('%s:not(.match)') && document.querySelector('%s.match')`,
			seatSelector(2), seatSelector(4)))
	v.do("choose the price of the circle", click(`[name=tier][value="1"]`))
	v.untilText("the stalls do not match", `[data-available="0"]`, "No seats match")
	v.do("take the best", click("#best button"), whenShown("#pay"))
	v.untilText("four seats of the circle are reserved", "#quote", "€256.00")
}
