package office_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestCashierEntersAPriceAndADonation(t *testing.T) {
	s := newSite(t, func(spec *eventspec.Spec) {
		spec.Tiers[0].Range = eventspec.PriceRange{MinMinor: 5_00, MaxMinor: 80_00}
		spec.PaymentRules.Donations.MaxMinor = 50_00
	})
	b := s.as(holdfast.RoleBoxOffice)
	hold := b.post(gala+"/sell", "key", "1", "seat", "0", "seat", "1").want(200, "€50.00", "€5.00 to €80.00").find(holdField)
	b.post(gala+"/sell", "hold", hold, "price", "4").want(400, "between the minimum and the maximum")
	b.post(gala+"/sell", "hold", hold, "donation", "some").want(400, "must be an amount")
	b.post(gala+"/sell", "hold", hold, "price", "12,5", "donation", "3").want(200, `Donation</span><span class="amount">€3.00`, "€28.00")
	b.post(gala+"/sell/complete", "hold", hold, "by", "complimentary", "total", "2800").want(400, "complimentary; nothing was changed")
	order := b.post(gala+"/sell/complete", "hold", hold, "by", "cash", "total", "2800").want(200).find(`/orders/(ord_\w+)/tickets.pdf`)

	path := gala + "/orders/" + order
	b.post(path+"/refund/preview", "only_donation", "1").want(200, "<td>Donation<td>€3.00", "Pay €3.00 out in cash")
	b.post(path+"/refund", "only_donation", "1").want(200, "Refund 1: Cash").lacks("Refund the donation")
}
