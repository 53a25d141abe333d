package fsm

import "testing"

func TestAnOffloadedEventIsOverdueFromItsEarliestInvoice(t *testing.T) {
	problems := openProblems{invoices: map[orderSlot]int64{1: 300, 2: 100, 3: 200}, refundsDue: slotSet[orderSlot]{4: {}}}
	equal(t, "what is kept", problems.cold(), coldProblems{refundsDue: 1, openInvoices: 3, invoicesDueMs: 100})
}
