package operation

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A refund and its preview refuse the same requests, and name the field.
func TestARefundIsOfAllOfTicketsOrOfAnAmount(t *testing.T) {
	d, orders, _ := newDesk(t)
	operator := New(Config{DataClient: d.Client}).AsOperator("")
	for _, c := range []struct {
		in    organizer.RefundRequest
		field string
	}{
		{organizer.RefundRequest{}, "tickets"},
		{organizer.RefundRequest{ManualReference: "cash"}, "tickets"},
		{organizer.RefundRequest{All: true, Tickets: []string{"1"}}, "tickets"},
		{organizer.RefundRequest{Seats: []string{"Stalls/A/1"}, Tickets: []string{"1"}}, "tickets"},
		{organizer.RefundRequest{AmountMinor: new(int64(0))}, "amount_minor"},
		{organizer.RefundRequest{All: true, AmountMinor: new(int64(-1))}, "amount_minor"},
	} {
		c.in.OrderAction = organizer.OrderAction{Event: "gala", Order: orders[0].String()}
		_, errPreview := organizer.PreviewRefund.Call(t.Context(), operator, c.in)
		_, errRefund := organizer.Refund.Call(t.Context(), operator, c.in)
		for _, err := range []error{errPreview, errRefund} {
			if e, ok := errors.AsType[*holdfast.Error](err); !ok || e.Kind != holdfast.Invalid || e.Field != c.field {
				t.Errorf("%+v gives %v, want an invalid %s", c.in, err, c.field)
			} else if strings.Contains(err.Error(), "decode") {
				t.Errorf("%+v gives %q, want no word of decoding", c.in, err)
			}
		}
	}
}
