package frontend_test

import (
	"net/url"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/orders"
)

// lookalike is at another domain than ada@mail.example, although strings.ToLower turns it into that address.
const lookalike = "ada@ma\u0130l.example"

func TestAnotherDomainGetsNothingOfAnOrder(t *testing.T) {
	w := webtest.NewTransferShop(t)
	order := w.Buy(webtest.NewBrowser(t), webtest.BestSeats(1), "ada@mail.example")
	stranger := webtest.NewBrowser(t)
	stranger.SignInToMyTickets(w.Frontend, w.Found, "/find", lookalike).WantNoText(order.String())
	webtest.NewBrowser(t).SignInToMyTickets(w.Frontend, w.Found, "/find", "Ann@Example.org").WantText(w.Order.String())
	verification := webtest.APIOf(webtest.Secrets.OrderPath(w.Frontend.Cluster.Event.ID, order, 0), "/verification")
	if got := stranger.API(w.Frontend, "POST", verification, orders.VerificationRequest{Email: lookalike}).Status; got != 400 {
		t.Errorf("the request for a confirmation code has the status %d, want 400", got)
	}
	stranger.API(w.Frontend, "POST", verification, orders.VerificationRequest{Email: "Ada@\uff4dail.example"}).Want(204)
	if got, want := w.Found.Recipients()[1:], []string{"ann@example.org", "ada@mail.example"}; !slices.Equal(got, want) {
		t.Errorf("emails went to %q, want %q", got, want)
	}
}

func TestBallotEntryBelongsToOneMailbox(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening"))
	s.Put(s.Visitor("ada@mail.example"), webtest.TwoTickets, "").Want(200)
	webtest.Until(t, "the receipt is sent", func() bool { return len(s.Mailbox.All()) == 1 })
	for typed, want := range map[string]int{
		"ADA@MAIL.example":       200,
		"ada@\uff4dail.example":  200, // a full-width letter
		"ada@ma\u034fil.example": 200, // a character that IDNA ignores
		"ada@mail\u3002example":  200, // an ideographic full stop
		"ada@mai\u217c.example":  200, // the Roman numeral fifty
		lookalike:                404,
	} {
		b := webtest.NewBrowser(t)
		if !b.SignInThroughMailbox(s.Frontend, s.Mailbox, typed) {
			t.Errorf("%+q cannot sign in", typed)
		} else if got := s.Call(b, "GET", "/entry", nil).Status; got != want {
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
	box := &webtest.Mailbox{}
	s := webtest.NewCluster(t, webtest.VenueSpec("evening")).Serve(withoutLimits, webtest.WithEmail(box), webtest.WithPersons)
	b := webtest.NewBrowser(t)
	for n := range 20 {
		b.AskForLink(s, spelling(n))
	}
	if got, want := box.Recipients(), slices.Repeat([]string{"ada@mail.example"}, 3); !slices.Equal(got, want) {
		t.Errorf("emails went to %+q, want %q", got, want)
	}
}

// A sign-in as ann+x@ opens none of the orders of ann@, so it must not use up her emails.
func TestSignInsForASubaddressLockNobodyOut(t *testing.T) {
	w := webtest.NewTransferShop(t)
	for range 5 {
		webtest.NewBrowser(t).Form(w.Frontend, "/find", "/find", url.Values{"email": {"ann+x@example.org"}})
	}
	webtest.NewBrowser(t).Form(w.Frontend, "/find", "/find", url.Values{"email": {"ann@example.org"}}).Want(200)
}
