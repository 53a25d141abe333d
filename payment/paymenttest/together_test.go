package paymenttest_test

import (
	"net/http"
	"sync"
	"testing"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/payment"
	"github.com/holdfast-db/holdfast/payment/paymenttest"
	"github.com/holdfast-db/holdfast/payment/sandbox"
	"github.com/holdfast-db/holdfast/payment/stripe"
)

// gate holds back the responses to refund lookups until every worker has made one, so that all workers see the same
// state.
type gate struct {
	http.RoundTripper
	looked *sync.WaitGroup
}

func (g gate) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := g.RoundTripper.RoundTrip(r)
	if r.Method == http.MethodGet && r.URL.Path == "/v1/refunds" {
		g.looked.Done()
		g.looked.Wait()
	}
	return answer, err
}

// Two workers can run the same refund at once, if the task was reassigned while the first was still working on it. Here
// Stripe has stored an error under the refund's idempotency key, so both must switch to a new key, and both have seen
// that no refund exists yet. They must pick the same new key, so that only one refund is made.
func TestConcurrentWorkersUseSameKeys(t *testing.T) {
	s := startSandbox(t, sandbox.Config{})
	secret, _ := s.Keys()
	var looked sync.WaitGroup
	open := func(transport http.RoundTripper) *stripe.Client {
		c, err := stripe.New(stripe.Config{Key: secret, Backend: "http://sandbox", Transport: transport})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	alone := open(s.Transport())
	p, err := alone.Create(t.Context(), payment.Intent{
		Key: paymenttest.NewKey(), Amount: holdfast.Money{AmountMinor: 50_00, Currency: "eur"}, Capture: holdfast.CaptureAutomatic, Since: s.Now(),
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Act(p.Ref, sandbox.ActConfirm, sandbox.Arguments{Method: "pm_card_visa"}); err != nil {
		t.Fatal(err)
	}
	act := payment.Operation{Payment: p.Ref, Key: p.Key, Amount: holdfast.Money{AmountMinor: 10_00, Currency: "eur"}, Effect: 1, FirstSentAt: s.Now()}
	if err := s.SetFaults(sandbox.Fault{Kind: sandbox.ErrorBefore, Op: "refund", Count: 1}); err != nil {
		t.Fatal(err)
	}
	if _, err := alone.Refund(t.Context(), act); payment.KindOf(err) != payment.Unknown {
		t.Fatalf("the error that is stored: %v", err)
	}
	var workers sync.WaitGroup
	looked.Add(2)
	errs := make([]error, 2)
	for i := range errs {
		worker := open(gate{s.Transport(), &looked})
		workers.Go(func() { _, errs[i] = worker.Refund(t.Context(), act) })
	}
	workers.Wait()
	for _, err := range errs {
		if err != nil && payment.KindOf(err) != payment.Busy {
			t.Error(err)
		}
	}
	if got := s.Payments()[0]; got.RefundedMinor != 10_00 || got.Refunds != 1 {
		t.Errorf("refunds: %+v", got)
	}
}
