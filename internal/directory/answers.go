package directory

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/query"
)

// Answer answers a read that has the flag query.OfDirectory. The answer shares no memory that the machine changes
// later.
func (m *Machine) Answer(c *query.Call, send func(any) error) error { return answers.Run(m, c, send) }

var answers = query.Table(
	query.Answer(query.Keys, func(m *Machine, _ *query.Call, _ query.None) ([]holdfast.FrontendKey, error) {
		return m.Keys(), nil
	}),

	query.Answer(query.TicketSalt, func(m *Machine, _ *query.Call, _ query.None) ([32]byte, error) {
		return m.ticketSalt, nil
	}),

	query.Answer(query.Users, func(m *Machine, c *query.Call, q query.UsersRequest) (users []holdfast.User, _ error) {
		for _, u := range m.Users() {
			if c.MaySee(u.Organization) && (q.Organization == "" || q.Organization == u.Organization) &&
				(q.Mail == "" || q.Mail == u.Mail) {
				users = append(users, u)
			}
		}
		return users, nil
	}),
)
