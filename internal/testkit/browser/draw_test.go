package browser

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/draw"
)

// verifyDraw presses the button that verifies the draw, and returns the checks and the result that the page shows.
func (v *tab) verifyDraw() (checks, result string) {
	v.t.Helper()
	v.do("verify", click("#verify-draw"), whenShown("#result"))
	return v.text("#checks"), v.text("#result")
}

func TestBrowserAcceptsValidDraw(t *testing.T) {
	v := visit(t, serveSamples(t), phone)
	v.open("/draw")
	checks, result := v.verifyDraw()
	v.shoot("draw-verified")
	if strings.Contains(checks, "wrong") || result != "The draw is correct." {
		t.Errorf("a valid record is refused: %s", checks)
	}
	record, _ := drawRecord("")
	position := draw.Position(record.Seed, record.Participants, 0, drawNumber, drawKey(drawNumber))
	if want := fmt.Sprintf("Your position is %d", position+1); !strings.HasSuffix(checks, want) {
		t.Errorf("%q is not at the end of: %s", want, checks)
	}
	v.wellBehaved()
}

func TestBrowserAcceptsDrawWithQuicknet(t *testing.T) {
	record, _ := drawRecord(withQuicknet)
	must(t, draw.Verify(record))
	v := visit(t, serveSamples(t), phone)
	v.open("/draw?forge=" + withQuicknet)
	checks, result := v.verifyDraw()
	v.shoot("draw-quicknet")
	if strings.Contains(checks, "wrong") || result != "The draw is correct." ||
		!strings.Contains(checks, "its signature is valid") {
		t.Errorf("%s: %s", result, checks)
	}
	v.wellBehaved()
}

func TestBrowserRefusesForgedDraw(t *testing.T) {
	v := visit(t, serveSamples(t), desktop)
	for forged := range forgeries {
		record, _ := drawRecord(forged)
		if consistent := draw.Verify(record) == nil; consistent != (forged == "commitment") {
			t.Errorf("%s: the record is consistent in itself: %t", forged, consistent)
		}
		v.open("/draw?forge=" + url.QueryEscape(forged))
		if checks, result := v.verifyDraw(); !strings.Contains(result, "does not match") {
			t.Errorf("a record with another %s is accepted: %s", forged, checks)
		}
	}
	v.wellBehaved()
}
