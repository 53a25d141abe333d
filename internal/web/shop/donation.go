package shop

import (
	"net/http"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// DonationsResponse says which donations an event takes. Never fill one in for the buyer.
type DonationsResponse struct {
	MaxMinor int64  `json:"max_minor"`
	Purpose  string `json:"purpose,omitempty"` // one line, in the organizer's words
}

func donationsOf(rules eventspec.Donations) *DonationsResponse {
	if !rules.AreTaken() {
		return nil
	}
	return &DonationsResponse{MaxMinor: rules.MaxMinor, Purpose: rules.Purpose}
}

// DonationRequest sets what the buyer gives on top of a hold's price.
type DonationRequest struct {
	AmountMinor *int64 `json:"amount_minor"` // at most the event's donations.max_minor; 0 removes the donation
}

func (s *Service) setDonation(r *server.Request, ref client.HoldRef) error {
	var body DonationRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	if body.AmountMinor == nil {
		return apierror.Invalid("amount_minor", "give an amount, or 0 to remove the donation")
	}
	hold, err := s.cfg.Checkout.SetDonation(r.Context(), ref, *body.AmountMinor)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, s.newHoldResponse(r.Event.Settings(), hold))
}
