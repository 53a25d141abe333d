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
	basics := organizer.OrderBasics{Order: "ord_1", Status: "partly_paid", SoldAt: "noon", Code: "K7M"}
	drawOrders(&out, []organizer.Order{{OrderBasics: basics, Tickets: tickets, Payment: "pi_1", Name: "Ann"}})
	_, row, _ := strings.Cut(out.String(), "\n")
	if !strings.HasPrefix(row, "ord_1\tpartly paid\t") || !strings.HasSuffix(row, "\t2\tnoon\tK7M\tpi_1\tAnn\n") {
		t.Errorf("got %q, want the order with 2 seats", row)
	}
}

func TestAListOfOrdersNamesTheAddresseeOfAnInvoice(t *testing.T) {
	var out strings.Builder
	drawOrders(&out, []organizer.Order{{Billing: &organizer.Billing{Name: "Hill School"}}})
	if !strings.HasSuffix(out.String(), "\tHill School\n") {
		t.Errorf("got %q", out.String())
	}
}
