package checkouthttp

import (
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file keeps what a buyer has typed at the checkout, so that the form has it again after a redirect, the bank's page or a
// change of tickets. The draft is the form's fields, in an encrypted cookie: that needs no request to the cluster, and works
// on an edge frontend, which cannot read stored details.

const (
	draftLife = time.Hour
	// draftBytesMax keeps a response's headers within the 4 KiB that nginx reads by default, after encryption and base64.
	draftBytesMax = 1800
)

// draftPurpose ties a draft to its buyer, who is another one for each show and each payment link.
func draftPurpose(buyer holdfast.BuyerID) []byte {
	return append([]byte(server.CookieCheckout), buyer[:]...)
}

func isAnswer(field string) bool { return strings.HasPrefix(field, checkout.AnswerFieldPrefix) }

// draftOfForm returns what was typed into a submitted form. ok is false if the form has no fields for that.
func draftOfForm(form url.Values) (draft url.Values, ok bool) {
	draft = url.Values{}
	for field := range form {
		if slices.Contains([]string{"email", "name", "promo"}, field) || isAnswer(field) || strings.HasPrefix(field, "billing.") {
			draft.Set(field, form.Get(field))
		}
	}
	return draft, len(draft) > 0
}

// draftOfRequest returns the form's fields from which the page's script has made a request.
func draftOfRequest(r *server.Request, body *CheckoutRequest) url.Values {
	draft := url.Values{"email": {body.Email}, "name": {body.Name}, "promo": {body.Promo}}
	if billing := body.Billing; billing != nil {
		draft.Set("billing.name", billing.Name)
		draft.Set("billing.address", billing.Address)
		draft.Set("billing.tax_id", billing.TaxID)
	}
	for q, about := range checkout.Questions(r.Event.Settings(), body.Seats[:min(len(body.Seats), holdfast.UnitsPerOrderMax)]) {
		draft.Set(checkout.AnswerInput(&q, about), body.Answers[checkout.AnswerKey(q.Name, about)])
	}
	for key, value := range body.Answers {
		if strings.Contains(key, checkout.DateSeparator) {
			draft.Set(checkout.AnswerFieldPrefix+key, value)
		}
	}
	return draft
}

// saveDraft reports whether all of the draft fits into the cookie. If not, it leaves out the answers.
func (s *Service) saveDraft(r *server.Request, buyer holdfast.BuyerID, draft url.Values) (isWhole bool) {
	kept := maps.Clone(draft)
	maps.DeleteFunc(kept, func(field string, _ []string) bool { return draft.Get(field) == "" })
	text := kept.Encode()
	isWhole = len(text) <= draftBytesMax
	if !isWhole {
		maps.DeleteFunc(kept, func(field string, _ []string) bool { return isAnswer(field) })
		text = kept.Encode()
	}
	if text == "" || len(text) > draftBytesMax {
		dropDraft(r)
	} else {
		r.SetCookie(server.CookieCheckout, s.cfg.Secret.Encrypt(draftPurpose(buyer), []byte(text)), draftLife)
	}
	return isWhole
}

// savedDraft returns no fields if the browser has no draft of this buyer.
func (s *Service) savedDraft(r *server.Request, buyer holdfast.BuyerID) url.Values {
	text, _ := s.cfg.Secret.Decrypt(draftPurpose(buyer), r.CookieValue(server.CookieCheckout))
	draft, _ := url.ParseQuery(string(text)) // saveDraft has encoded it
	return draft
}

func dropDraft(r *server.Request) {
	if r.CookieValue(server.CookieCheckout) != "" {
		r.DropCookie(server.CookieCheckout)
	}
}

// keepDraftOfScript saves the details with which a browser has begun a payment, or drops them if nothing was left to pay.
func (s *Service) keepDraftOfScript(r *server.Request, buyer holdfast.BuyerID, body *CheckoutRequest, isSold bool) {
	switch {
	case isSold:
		dropDraft(r)
	case r.Header.Get("Cookie") != "": // other programs have no form
		s.saveDraft(r, buyer, draftOfRequest(r, body))
	}
}
