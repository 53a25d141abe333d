package checkouthttp

import (
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// serveForwarded handles payment requests forwarded by edge frontends, which face the internet and therefore do not
// have the provider's secret key.
func (s *Service) serveForwarded(r *server.Request) error {
	out, err := checkout.HandleForwardedRequest(r.Request, s.cfg.Accounts, s.cfg.Secret.ForwardingKeys(), s.cfg.Now(),
		func(id holdfast.EventID) (*eventcache.Event, error) {
			return s.cfg.Events.Get(r.Context(), id.String())
		})
	if err != nil {
		return err
	}
	r.Conn().Prove(overload.Internal)
	return r.JSON(http.StatusOK, out)
}
