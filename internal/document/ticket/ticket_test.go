package ticket_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"rsc.io/qr"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

func signer(t testing.TB, b byte) *ticketcode.Signer {
	t.Helper()
	s, err := ticketcode.NewSigner(bytes.Repeat([]byte{b}, 32))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestOnlyValidTicketsHaveACode(t *testing.T) {
	s := signer(t, 1)
	order := &holdfast.Order{ID: holdfast.OrderID{9}, Code: 3, Event: holdfast.EventRef{ID: 7}}
	want := ticketcode.Ticket{AddOn: true,
		TicketRef: holdfast.TicketRef{Event: 7, Order: 3, Check: order.ID.Check(), Number: 2, Version: 4}}
	for status := range holdfast.TicketEventCancelled + 1 {
		code := ticket.Code(s, order, holdfast.Ticket{Number: 2, Seat: 3, Version: 4, AddOn: true, Status: status})
		if (code != "") != (status == holdfast.TicketValid) {
			t.Errorf("a ticket that is %s has the code %q", status, code)
		}
		if got, ok := ticketcode.Parse(code); code != "" && (!ok || !got.SignedBy(s.Public()) || got.Ticket != want) {
			t.Errorf("the code is that of %v", got.Ticket)
		}
	}
}

// The test rebuilds the QR code's black and white squares from the SVG path, and compares them with the expected code.
func TestQRCodeContainsCode(t *testing.T) {
	code := signer(t, 1).Code(ticketcode.Ticket{TicketRef: holdfast.TicketRef{Event: 7, Version: 127}})
	var out bytes.Buffer
	if err := ticket.WriteSVG(&out, code, `Row "A" <1> & more`); err != nil {
		t.Fatal(err)
	}
	for d := xml.NewDecoder(bytes.NewReader(out.Bytes())); ; {
		if _, err := d.Token(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatalf("the SVG is not valid XML: %v\n%s", err, out.String())
		}
	}
	want, err := qr.Encode(code, qr.M)
	if err != nil || want.Size != 37 {
		t.Fatalf("want a QR code of version 5: %v", err)
	}
	side := want.Size + 8
	if !strings.Contains(out.String(), fmt.Sprintf(`viewBox="0 0 %d %d"`, side, side)) {
		t.Errorf("the border is not 4 modules wide: %.200s", out.String())
	}
	black := map[[2]int]bool{}
	for _, row := range regexp.MustCompile(`M(\d+) (\d+)\.5([^M"]*)`).FindAllStringSubmatch(out.String(), -1) {
		x, _ := strconv.Atoi(row[1])
		y, _ := strconv.Atoi(row[2])
		for _, line := range regexp.MustCompile(`m(\d+) 0h(\d+)`).FindAllStringSubmatch(row[3], -1) {
			gap, _ := strconv.Atoi(line[1])
			n, _ := strconv.Atoi(line[2])
			for x += gap; n > 0; x, n = x+1, n-1 {
				black[[2]int{x, y}] = true
			}
		}
	}
	for y := range side {
		for x := range side {
			if black[[2]int{x, y}] != want.Black(x-4, y-4) {
				t.Fatalf("the module at %d, %d is wrong", x, y)
			}
		}
	}
	if err := ticket.WriteSVG(io.Discard, strings.Repeat("A", 513), ""); err == nil {
		t.Error("a code that is too long was accepted")
	}
}
