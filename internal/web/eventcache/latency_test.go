package eventcache

import "testing"

func TestTheProviderDoesNotLimitAnEventWithoutPayments(t *testing.T) {
	limit := func(string) float64 { return 20 }
	queues := map[string]int{"": 2}
	free := newAccountReport(testEvent(t))
	if got := free.shareOfLimit(limit, queues); got != 0 {
		t.Errorf("an event without payments may have %d orders a minute", got)
	}
	if got := new(accountReport).shareOfLimit(limit, queues); got != 600 {
		t.Errorf("one of two events with payments may have %d orders a minute", got)
	}
}
