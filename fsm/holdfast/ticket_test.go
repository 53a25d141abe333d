package holdfast_test

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestOrderCodesCanBeTypedBack(t *testing.T) {
	for code, text := range map[holdfast.OrderCode]string{1: "3333333", 23: "3333343", holdfast.OrderCodeMax: "YYYYYYY"} {
		for _, typed := range []string{text, strings.ToLower(text), " " + text[:3] + "-" + text[3:]} {
			if got, err := holdfast.ParseOrderCode(typed); got != code || err != nil || code.String() != text {
				t.Errorf("%d is %q, and %q is %d: %v; want the result = %v, code = %q",
					code, code.String(), typed, got, err, code, text)
			}
		}
	}
	for _, text := range []string{"", "333333", "33333333", "333O333", "33333Ä"} {
		if code, err := holdfast.ParseOrderCode(text); err == nil {
			t.Errorf("%q is the code %d", text, code)
		}
	}
}

func TestTicketIDsCanBeTypedBack(t *testing.T) {
	id := holdfast.TicketID{Order: holdfast.OrderID{7}, Number: 64}
	if got, err := holdfast.ParseTicketID(id.String()); got != id || err != nil {
		t.Errorf("%s is parsed as %s: %v", id, got, err)
	}
	for _, suffix := range []string{"", "-", "-0", "-251", "-1-1", "x-1"} {
		if got, err := holdfast.ParseTicketID(id.Order.String() + suffix); err == nil {
			t.Errorf("an order id and %q is the ticket %s", suffix, got)
		}
	}
}
