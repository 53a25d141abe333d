package orders

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/firstright"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// myRenewals returns the events in which seats are reserved for a customer. dates are all that they have from one organization.
func (s *Service) myRenewals(p *server.PageRequest, address email.Address, dates []myDate) (all []page.MyRenewal, _ error) {
	if len(dates) == 0 {
		return nil, nil
	}
	organization := dates[0].Organization
	renewals, err := firstright.OpenRenewals(p.Context(), s.cfg.Client, organization)
	if err != nil {
		return nil, err
	}
	for _, r := range renewals {
		if !slices.ContainsFunc(dates, func(date myDate) bool { return slices.Contains(r.Sources, date.ID) }) {
			continue
		}
		rights, err := firstright.OfAddress(p.Context(), s.cfg.Client, &r, s.cfg.Persons.EmailHash(organization, address))
		if err != nil {
			return nil, err
		}
		rights = slices.DeleteFunc(rights, func(right holdfast.Right) bool { return !right.CanBeAnswered() })
		if len(rights) == 0 {
			continue
		}
		target, err := s.cfg.Events.DateOfOrder(p.Context(), r.Event)
		if err != nil {
			return nil, err
		}
		all = append(all, page.MyRenewal{Event: present.EventHead(p.OnDate(target)), Seats: len(rights), DeadlineMs: r.DeadlineMs})
	}
	return all, nil
}
