package query

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// A shard accepts the hash of a promotion code or of an invited address as proof that the buyer knows it, and the hash of
// an address confirms a guess. So these hashes leave the shard only for the roles that work with them.
const (
	readsSpecHashes  = trusted | role.Owner | role.Auditor             // to export, edit and audit an event
	readsOrderHashes = readsSpecHashes | role.BoxOffice | role.Support // to find orders by code or address
)

// HideHashes removes from an answer, or from a page, the hashes that the caller's role does not need. It changes nothing
// that the answer shares with a state machine.
func (c *Call) HideHashes(answer any) {
	switch a := answer.(type) {
	case *view.Event:
		c.hideInEvent(a)
	case *view.Sales:
		c.hideInEvent(&a.Event)
	case *holdfast.Order:
		if c.Role&readsOrderHashes == 0 {
			a.Promo = holdfast.PromoCode{}
			a.EmailHash = holdfast.EmailHash{}
			for i := range a.Transfers {
				a.Transfers[i].EmailHash = holdfast.EmailHash{}
			}
		}
	case *[]holdfast.Order:
		for i := range *a {
			c.HideHashes(&(*a)[i])
		}
	case *[]holdfast.Right:
		for i := 0; i < len(*a) && c.Role&readsOrderHashes == 0; i++ {
			(*a)[i].Order = 0
		}
	case *holdfast.Purchase:
		c.HideHashes(&a.Orders)
	case *OrderPage:
		c.HideHashes(&a.Orders)
	}
}

func (c *Call) hideInEvent(e *view.Event) {
	if c.Role&readsSpecHashes != 0 {
		return
	}
	e.Spec.PaymentRules.Promos = make([]eventspec.Promo, min(len(e.Spec.PaymentRules.Promos), 1)) // see CodesHidden
	e.Spec.Phases = slices.Clone(e.Spec.Phases)
	for i := range e.Spec.Phases {
		e.Spec.Phases[i].Addresses = nil
	}
}
