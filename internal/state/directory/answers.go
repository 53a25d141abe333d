package directory

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Answer answers a read that has the flag query.OfDirectory. The answer shares no memory that the machine changes
// later.
func (m *Machine) Answer(c *query.Call, send func(any) error) error { return answers.Run(m, c, send) }

var answers = query.Table(
	query.Answer(query.Keys, func(m *Machine, _ *query.Call, _ query.None) ([]holdfast.FrontendKey, error) {
		return m.Keys(), nil
	}),

	query.Answer(query.ShardCount, func(m *Machine, _ *query.Call, _ query.None) (uint32, error) {
		return uint32(m.shardCount), nil
	}),

	query.Answer(query.CheckName, func(m *Machine, c *query.Call, q query.NameRequest) (query.NameConflict, error) {
		show := eventspec.ShowKey{Organization: cmp.Or(c.User.Organization, q.Organization), Name: q.Show}
		return m.newNameConflict(q.Name, show), nil
	}),

	query.Answer(query.TicketSalt, func(m *Machine, _ *query.Call, _ query.None) ([32]byte, error) {
		return m.ticketSalt, nil
	}),

	query.Answer(query.PaymentMode, func(m *Machine, _ *query.Call, _ query.None) (holdfast.PaymentMode, error) {
		return m.cluster.PaymentMode, nil
	}),

	query.Answer(query.Removals, func(m *Machine, _ *query.Call, _ query.None) ([]holdfast.Removal, error) {
		return m.Removals(), nil
	}),

	query.Answer(query.Users, func(m *Machine, c *query.Call, q query.UsersRequest) ([]holdfast.User, error) {
		return usersOf(m.members(c, q)), nil
	}),

	query.Answer(query.Members, func(m *Machine, c *query.Call, q query.UsersRequest) ([]organization.Member, error) {
		return m.members(c, q), nil
	}),

	query.Answer(query.Session, func(m *Machine, c *query.Call, s organization.Session) (query.SessionAnswer, error) {
		if s.Email == "" || m.hasEnded(s) { // the empty address would match all users
			return query.SessionAnswer{Ended: true}, nil
		}
		return query.SessionAnswer{Roles: usersOf(m.members(c, query.UsersRequest{Email: s.Email}))}, nil
	}),

	query.Answer(query.Profile, func(m *Machine, c *query.Call, q query.ProfileRequest) (organization.Public, error) {
		if q.Organization == "" {
			q.Organization = m.onlyOrganization()
		}
		if !c.MaySee(q.Organization) {
			return organization.Public{}, nil
		}
		p := m.recordsOf(q.Organization).Public
		if q.Known == p.Revision {
			p.Logo = nil
			p.Translations = nil
		}
		return p, nil
	}),

	query.Answer(query.Venues,
		func(m *Machine, c *query.Call, q query.VenueRequest) (found []organization.VenueSummary, _ error) {
			if !c.MaySee(q.Organization) {
				return nil, nil
			}
			for _, v := range m.recordsOf(q.Organization).Venues {
				if q.Slug == "" || q.Slug == v.Slug {
					found = append(found, v.Summary())
				}
			}
			return found, nil
		}),

	query.Answer(query.SavedPlan, func(m *Machine, c *query.Call, q query.VenueRequest) (none organization.SavedPlan, _ error) {
		r := m.recordsOf(q.Organization)
		at, found := r.findVenue(q.Slug)
		if !found || !c.MaySee(q.Organization) || r.Venues[at].PlanIndex(q.Plan) < 0 {
			return none, nil
		}
		return r.Venues[at].Plans[r.Venues[at].PlanIndex(q.Plan)], nil
	}),

	query.Answer(query.Invitations,
		func(m *Machine, c *query.Call, q query.UsersRequest) (found []organization.Invitation, _ error) {
			for _, r := range m.records {
				for _, i := range r.Invitations {
					if matches(c, q, i.User) {
						found = append(found, i)
					}
				}
			}
			return found, nil
		}),

	query.Answer(query.PaymentAccounts,
		func(m *Machine, c *query.Call, q query.PaymentAccountsRequest) (query.PaymentAccountList, error) {
			return m.paymentAccounts(c, q, false), nil
		}),

	query.Answer(query.PaymentKeys,
		func(m *Machine, c *query.Call, q query.PaymentAccountsRequest) (query.PaymentAccountList, error) {
			return m.paymentAccounts(c, q, true), nil
		}),

	query.Answer(query.Rehearsals,
		func(m *Machine, c *query.Call, q query.RehearsalsRequest) ([]organization.Rehearsal, error) {
			return m.rehearsals(c, q), nil
		}),

	query.Answer(query.EmailProblems, (*Machine).emailProblems),
	query.Answer(query.Customers, (*Machine).readCustomers),
	query.Answer(query.CustomerPage, (*Machine).customerPage),
	query.Answer(query.UnconvertedEvents, (*Machine).unconvertedEvents),
	query.Answer(query.Bank, (*Machine).bankSummary),
	query.Answer(query.BankEntries, (*Machine).bankEntries),
	query.Answer(query.RefundFiles, (*Machine).refundFiles),

	query.Answer(query.WebhookOwners, func(m *Machine, _ *query.Call, _ query.None) (names []string, _ error) {
		for _, name := range m.OrganizationNames() {
			if len(m.recordsOf(name).Endpoints) > 0 {
				names = append(names, name)
			}
		}
		return names, nil
	}),

	query.Answer(query.Webhooks,
		func(m *Machine, c *query.Call, q query.WebhooksRequest) (found []organization.Endpoint, _ error) {
			if !c.MaySee(q.Organization) {
				return nil, nil
			}
			for _, e := range m.recordsOf(q.Organization).Endpoints {
				if c.User.Role != holdfast.NoRole {
					e.Secret = nil
				}
				if !q.Deliveries {
					e.Deliveries = nil
				}
				found = append(found, e)
			}
			return found, nil
		}),
)

// members returns the users that match a request, ordered by organization and address. The roles of one address are
// ordered by age instead. The first is the person's default, so an organization that adds or promotes a person comes last.
func (m *Machine) members(c *query.Call, q query.UsersRequest) (found []organization.Member) {
	if c.User.Role != holdfast.NoRole {
		q.Organization = cmp.Or(q.Organization, c.User.Organization)
	}
	first, _ := m.findUser(q.Organization, "")
	afterCursor, _ := m.findUser(q.Page.AfterOrganization, q.Page.AfterEmail+"\x00")
	isPage := q.Page.Limit != 0
	for _, u := range m.users[max(first, afterCursor):] {
		if q.Organization != "" && u.Organization != q.Organization || isPage && len(found) == int(q.Page.Limit) {
			break
		}
		if matches(c, q, u.User) && (!isPage || apikey.Is(u.Email) == q.Page.Keys) {
			found = append(found, u)
		}
	}
	if q.Email != "" {
		slices.SortStableFunc(found, func(a, b organization.Member) int { return cmp.Compare(a.SinceIndex, b.SinceIndex) })
	}
	return found
}

func usersOf(members []organization.Member) (users []holdfast.User) {
	for _, m := range members {
		users = append(users, m.User)
	}
	return users
}

func matches(c *query.Call, q query.UsersRequest, u holdfast.User) bool {
	return c.MaySee(u.Organization) && (q.Organization == "" || q.Organization == u.Organization) &&
		(q.Email == "" || q.Email == u.Email)
}

// onlyOrganization returns the organization that has all users and all events, or "" if there is none.
func (m *Machine) onlyOrganization() string {
	if len(m.users) == 0 {
		return ""
	}
	name := m.users[0].Organization
	realEvents := len(m.byName) - m.eventsPerOrganization[eventspec.RehearsalOrganization]
	if m.users[len(m.users)-1].Organization != name || m.eventsPerOrganization[name] != realEvents {
		return ""
	}
	return name
}
