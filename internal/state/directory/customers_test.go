package directory

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"runtime"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

var ada = holdfast.EmailHash{1}

func consentAt(ms int64, key byte, personBytes int) organization.Consent {
	return organization.Consent{GivenMs: ms, ConfirmedMs: ms, Wording: "Send me news", Event: "gala", Order: holdfast.OrderID{7},
		Person: bytes.Repeat([]byte{byte(ms)}, personBytes), Key: holdfast.HoldID{key}}
}

func (d *driver) putAda(want holdfast.Outcome, c command.PutCustomer) organization.Customer {
	d.t.Helper()
	c.Organization = "acme"
	c.Address = ada
	if got := d.apply(&c)[0].Outcome; got != want {
		d.t.Fatalf("%+v: %s, want %s", c, got.String(), want.String())
	}
	d.m = d.restored()
	return d.m.customersOf("acme").get(ada)
}

func giving(c organization.Consent, knownKey byte) command.PutCustomer {
	return command.PutCustomer{Consent: []organization.Consent{c}, KnownKey: holdfast.HoldID{knownKey}}
}

func TestTheNewestOfConsentAndWithdrawalCounts(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	long := consentAt(10, 1, 3*personPartBytes+1)
	short := consentAt(30, 1, 20)
	for _, step := range []struct {
		name         string
		put          command.PutCustomer
		want         organization.Consent
		isSubscribed bool
	}{
		{"a consent", giving(long, 0), long, true},
		{"its repeat", giving(long, 0), long, true},
		{"a withdrawal", command.PutCustomer{WithdrawnMs: 20}, long, false},
		{"an older consent", giving(consentAt(5, 1, 20), 1), long, false},
		{"a newer consent", giving(short, 1), short, true},
		{"a late repeat of the withdrawal", command.PutCustomer{WithdrawnMs: 20}, short, true},
	} {
		if got := d.putAda(holdfast.OK, step.put); !reflect.DeepEqual(got.Consent, step.want) || got.IsSubscribed() != step.isSubscribed {
			t.Errorf("after %s: %+v, want the consent of %d, subscribed %t", step.name, got, step.want.GivenMs, step.isSubscribed)
		}
	}
	if other := d.m.customersOf("rival").get(ada); !isEmpty(&other) {
		t.Errorf("another organization has %+v", other)
	}
}

func TestARecordForgetsNoKeyThatItsSenderHasNotSeen(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	d.putAda(holdfast.OK, giving(consentAt(10, 1, 20), 0))
	d.putAda(holdfast.CustomerChanged, giving(consentAt(20, 2, 20), 0))
	d.putAda(holdfast.CustomerChanged, command.PutCustomer{Erase: true})
	d.putAda(holdfast.OK, command.PutCustomer{Erase: true, KnownKey: holdfast.HoldID{1}})
	d.putAda(holdfast.CustomerChanged, giving(consentAt(20, 1, 20), 1))
	if len(d.m.customers) != 0 || d.m.customersBytes != 0 {
		t.Errorf("an erased customer leaves %d bytes", d.m.customersBytes)
	}
}

func TestAComplaintEndsAConsentAndOutlivesAnErasure(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	complaint := &command.RecordEmailProblem{Organization: "acme", Address: ada, Complaint: true}
	d.apply(complaint)
	firstMs := d.m.wallMs
	unconfirmed := consentAt(firstMs+1, 1, 20)
	unconfirmed.ConfirmedMs = 0
	if got := d.putAda(holdfast.OK, giving(unconfirmed, 0)); got.IsSubscribed() {
		t.Error("a consent of v0.1.0 counts after a complaint")
	}
	if got := d.putAda(holdfast.OK, giving(consentAt(firstMs+1000, 1, 20), 1)); !got.IsSubscribed() {
		t.Error("a consent that was confirmed after a complaint does not count")
	}
	d.apply(complaint)
	if got := d.m.customersOf("acme").get(ada); got.IsSubscribed() {
		t.Error("a second complaint leaves the consent")
	}
	got := d.putAda(holdfast.OK, command.PutCustomer{Erase: true, KnownKey: holdfast.HoldID{1}})
	if want := (organization.Customer{Address: ada, ComplainedMs: firstMs}); !reflect.DeepEqual(got, want) {
		t.Errorf("an erasure leaves %+v, want %+v", got, want)
	}
}

func TestABounceEndsWithAConfirmationOrWithTime(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	d.apply(&command.RecordEmailProblem{Organization: "acme", Address: ada}, &command.RecordEmailProblem{Organization: "rival", Address: ada})
	bouncedMs := d.m.wallMs
	if got := d.putAda(holdfast.OK, command.PutCustomer{ConfirmedMs: bouncedMs - 1}); got.BouncedMs != bouncedMs {
		t.Errorf("after an earlier confirmation: %+v", got)
	}
	if got := d.putAda(holdfast.OK, command.PutCustomer{ConfirmedMs: bouncedMs + 1}); got.BouncedMs != 0 || got.ConfirmedMs != bouncedMs-1 {
		t.Errorf("after a later confirmation: %+v", got)
	}
	d.m.Apply(d.m.Index()+1, command.FinishLogEntry(command.BeginLogEntry(nil), 0, bouncedMs+organization.BounceLifeMs, 0), &command.Output{})
	if len(d.m.customers) != 1 || d.m.customers[0].organization != "acme" {
		t.Errorf("%d organizations have customers, want only the one with a confirmed address", len(d.m.customers))
	}
}

func TestAFullDirectoryStillTakesWithdrawalsAndComplaints(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	d.putAda(holdfast.OK, giving(consentAt(10, 1, 20), 0))
	d.m.customersBytes += AllCustomersBytesMax
	got := []holdfast.Outcome{
		d.m.putCustomer(&command.PutCustomer{Organization: "acme", Address: holdfast.EmailHash{2}, ConfirmedMs: 1}),
		d.m.recordEmailProblem(&command.RecordEmailProblem{Organization: "acme", Address: holdfast.EmailHash{2}}),
		d.m.putCustomer(&command.PutCustomer{Organization: "acme", Address: ada, WithdrawnMs: 20}),
		d.m.recordEmailProblem(&command.RecordEmailProblem{Organization: "acme", Address: ada, Complaint: true}),
	}
	if want := []holdfast.Outcome{holdfast.CustomersFull, holdfast.CustomersFull, holdfast.OK, holdfast.OK}; !reflect.DeepEqual(got, want) {
		t.Errorf("outcomes %d, want %d", got, want)
	}
}

// withSubscribers returns a directory in which acme has so many.
func withSubscribers(count int) *Machine {
	m := New(Config{Shards: 1})
	for i := range count {
		_ = m.putCustomer(subscription(i, 10))
	}
	return m
}

func subscription(i int, atMs int64) *command.PutCustomer {
	put := giving(consentAt(atMs, 1, personPartBytes), 0)
	put.Organization = "acme"
	binary.BigEndian.PutUint64(put.Address[:], uint64(i+1)*0x9E3779B97F4A7C15)
	return &put
}

func TestPagesAndSnapshotsHaveEachCustomerOnce(t *testing.T) {
	const count = 2*query.CustomersMax + 1
	m := withSubscribers(count)
	view := m.StateView()
	defer view.Release()
	before := view.Digest()
	for i := range count {
		_ = m.putCustomer(subscription(i, 20))
	}
	if view.Digest() != before || m.StateView().Digest() == before {
		t.Error("a change has reached an earlier view, or is not in a later one")
	}

	d := driver{t: t, m: m}
	m = d.restored()
	seen := map[holdfast.EmailHash]bool{}
	q := query.CustomerPageRequest{Organization: "acme"}
	for range 3 {
		page, _ := m.customerPage(nil, q)
		for _, c := range page.Customers {
			if seen[c.Address] || !reflect.DeepEqual(c.Consent, consentAt(20, 1, personPartBytes)) {
				t.Fatalf("%+v is listed twice, or has another consent", c)
			}
			seen[c.Address] = true
		}
		q.From = page.Next
	}
	if len(seen) != count || q.From != (holdfast.EmailHash{}) {
		t.Errorf("three pages have %d customers, want all %d and an end", len(seen), count)
	}
}

func BenchmarkAMillionCustomers(b *testing.B) {
	const count = 1_000_000
	m := withSubscribers(count)
	var memory runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&memory)
	b.Run("consent", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			_ = m.putCustomer(subscription(i%count, int64(20+i)))
		}
		b.ReportMetric(float64(memory.HeapAlloc)/count, "heap-B/customer")
	})
	b.Run("expire bounces", func(b *testing.B) {
		for b.Loop() {
			m.expireBounces()
		}
	})
	b.Run("snapshot and restore", func(b *testing.B) {
		for b.Loop() {
			(&driver{t: b, m: m}).restored()
		}
	})
}
