package organize

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
)

func TestAListOfOrdersCountsOnlyTheSeatsThatTheyStillHave(t *testing.T) {
	parking := organizer.OrderTicket{}
	parking.Seat.AddOn = true
	tickets := []organizer.OrderTicket{{}, parking, {Ended: true}, {Ended: true, Refunded: true}, {Transferred: true}}
	var out strings.Builder
	drawOrders(&out, []organizer.Order{{Tickets: tickets}})
	_, row, _ := strings.Cut(out.String(), "\n")
	if seats := strings.Split(row, "\t")[3]; seats != "2" {
		t.Errorf("%s seats, want 2:\n%s", seats, &out)
	}
}
