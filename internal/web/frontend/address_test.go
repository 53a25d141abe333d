package frontend

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/web/orders"
)

// lookalike is at another domain than ada@mail.example, although strings.ToLower turns it into that address.
const lookalike = "ada@ma\u0130l.example"

// recipients returns the address of each email, the oldest first.
func (m *mailbox) recipients() (all []string) {
	for _, sent := range m.all() {
		to, _, _ := strings.Cut(sent, "\n")
		all = append(all, to)
	}
	return all
}

// askForLink requests a sign-in link, and returns the status of the response.
func (b *browser) askForLink(s *testFrontend, typed string) int {
	b.t.Helper()
	return b.form(s, "/find", "/signin/link", url.Values{"email": {typed}}).status
}

// signInThroughMailbox requests a sign-in link and opens it. It returns false if the request is refused.
func (b *browser) signInThroughMailbox(s *testFrontend, box *mailbox, typed string) bool {
	b.t.Helper()
	if b.askForLink(s, typed) != 303 {
		return false
	}
	b.get(s, box.link(len(box.all())-1)).want(303)
	return true
}

func TestAnotherDomainGetsNothingOfAnOrder(t *testing.T) {
	w := newHandoverShop(t)
	order := w.buy(newBrowser(t), bestSeats(1), "ada@mail.example")
	stranger := newBrowser(t)
	// Searches run in order, so the stranger's has ended when Ann has her email.
	for _, typed := range []string{lookalike, "Ann@Example.org"} {
		stranger.form(w.s, "/find", "/find", url.Values{"email": {typed}}).want(200)
	}
	until(t, "Ann has her email", func() bool {
		return slices.ContainsFunc(w.found.all(), func(text string) bool { return strings.Contains(text, w.order.String()) })
	})
	verification := apiOf(testSecrets.OrderPath(w.s.g.event.ID, order, 0), "/verification")
	if got := stranger.api(w.s, "POST", verification, orders.VerificationRequest{Email: lookalike}).status; got != 400 {
		t.Errorf("the request for a confirmation code has the status %d, want 400", got)
	}
	stranger.api(w.s, "POST", verification, orders.VerificationRequest{Email: "Ada@\uff4dail.example"}).want(204)
	if got, want := w.found.recipients(), []string{"ann@example.org", "ada@mail.example"}; !slices.Equal(got, want) {
		t.Errorf("emails went to %q, want %q", got, want)
	}
}

func TestBallotEntryBelongsToOneMailbox(t *testing.T) {
	s := newBallotShop(t, nil, pairSpec("evening"))
	s.put(s.visitor("ada@mail.example"), twoTickets, "").want(200)
	until(t, "the receipt is sent", func() bool { return len(s.box.all()) == 1 })
	for typed, want := range map[string]int{
		"ADA@MAIL.example":       200,
		"ada@\uff4dail.example":  200, // a full-width letter
		"ada@ma\u034fil.example": 200, // a character that IDNA ignores
		"ada@mail\u3002example": 200, // an ideographic full stop
		"ada@mai\u217c.example":  200, // the Roman numeral fifty
		lookalike:                404,
	} {
		b := newBrowser(t)
		if !b.signInThroughMailbox(s.testFrontend, s.box, typed) {
			t.Errorf("%+q cannot sign in", typed)
		} else if got := s.call(b, "GET", "/entry", nil).status; got != want {
			t.Errorf("%+q reads Ada's entry with the status %d, want %d", typed, got, want)
		}
	}
}

// spelling returns the nth way to write ada@mail.example: the bits of n choose the letters that are full-width.
func spelling(n int) string {
	domain := []rune("mail.example")
	for i := range domain {
		if n>>i&1 == 1 {
			domain[i] += '\uff41' - 'a'
		}
	}
	return "ada@" + string(domain)
}

func TestSpellingsOfAnAddressShareItsLimit(t *testing.T) {
	box := &mailbox{}
	s := newTestCluster(t, hallSpec("evening")).serve(withoutLimits, withEmail(box), withPersons)
	b := newBrowser(t)
	for n := range 20 {
		b.askForLink(s, spelling(n))
	}
	if got, want := box.recipients(), slices.Repeat([]string{"ada@mail.example"}, 3); !slices.Equal(got, want) {
		t.Errorf("emails went to %+q, want %q", got, want)
	}
}

// A search for ann+x@ finds none of the orders of ann@, so it must not use up her searches.
func TestSearchesForASubaddressLockNobodyOut(t *testing.T) {
	w := newHandoverShop(t)
	for range 5 {
		newBrowser(t).form(w.s, "/find", "/find", url.Values{"email": {"ann+x@example.org"}})
	}
	newBrowser(t).form(w.s, "/find", "/find", url.Values{"email": {"ann@example.org"}}).want(200)
}
