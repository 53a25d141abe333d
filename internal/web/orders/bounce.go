package orders

import (
	"bytes"
	"errors"
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// bounceBytesMax is enough for a bounce up to the end of the header that it quotes.
const bounceBytesMax = 64 << 10

// postBounce takes an email that has come to the return path. It also answers 204 to one that it ignores, such as spam, since
// the email server would otherwise post it again for days.
func (s *Service) postBounce(r *server.Request) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return apierror.Invalid("body", "it cannot be read; post the first %d bytes of the email", bounceBytesMax)
	}
	bounce := mail.ReadBounce(bytes.NewReader(body))
	origin, isOurs := bounce.Origin(s.cfg.Secret.BounceKeys(), s.cfg.Now())
	if !bounce.Failed || !isOurs {
		return r.NoContent()
	}
	report := &command.ReportBounce{Order: origin.Order, Round: origin.Round, Reason: origin.Reason}
	_, err = conn.Of(s.cfg.Client).Submit(r.Context(), holdfast.EventRef{ID: origin.Order.Event()}, report)
	isGone := errors.Is(err, holdfast.OrderUnknown) || errors.Is(err, holdfast.EventUnknown) || errors.Is(err, holdfast.NotFound)
	if err != nil && !isGone {
		return err
	}
	s.cfg.Log.Info("an email has bounced", "order", origin.Order.String(), "topic", origin.Reason.String(), "status", bounce.Status)
	return r.NoContent()
}
