package eventfile

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

func TestLocalTimesOfTheVenue(t *testing.T) {
	text := smallest + `venue: {time_zone: America/Vancouver}
queue:
  opens: 2026-12-15 09:00
  draw: 2026-12-15T09:55:00-07:00
  sale: 2026-12-15 10:00
`
	spec := read(t, text)
	// British Columbia has UTC-7 all year from 2026 on.
	const ten = 1_797_354_000_000 // 10:00 in Vancouver, which is 17:00 UTC
	if q := spec.Queue; q.OpensMs != ten-3_600_000 || q.DrawMs != ten-300_000 || q.SaleMs != ten {
		t.Errorf("got %d, %d, %d; want q.OpensMs = %v, q.DrawMs = %v, q.SaleMs = %v",
			q.OpensMs, q.DrawMs, q.SaleMs, ten-3_600_000, ten-300_000, ten)
	}
	if z := spec.TimeZone; z.Name != "America/Vancouver" || z.Release != timezone.Release() ||
		z.QueueOpens != "2026-12-15 09:00" ||
		z.QueueDraw != "" ||
		z.QueueSale != "2026-12-15 10:00" {
		t.Errorf("got %+v", z)
	}
	again := roundTrip(t, spec)
	for _, want := range []string{"time_zone: America/Vancouver", "opens: 2026-12-15 09:00", "draw: \"2026-12-15T16:55:00Z\"", "sale: 2026-12-15 10:00"} {
		if !strings.Contains(again, want) {
			t.Errorf("%q is missing in\n%s", want, again)
		}
	}
}
