package orders

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// bounceBytesMax is enough for a bounce up to the end of the header that it quotes.
const bounceBytesMax = 64 << 10

// postBounce takes an email that has come to the return path, or a provider's webhook. It also reports success for one that
// it ignores, such as spam, since the sender would otherwise post it again for days.
func (s *Service) postBounce(r *server.Request) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return apierror.Invalid("body", "it cannot be read; post the first %d bytes of the email", bounceBytesMax)
	}
	read := mail.ReadNotice
	succeed := r.NoContent
	if strings.HasPrefix(r.Header.Get("Content-Type"), "application/json") {
		read = mail.ReadWebhook
		succeed = func() error { return r.JSON(http.StatusOK, struct{}{}) } // the providers repeat after any other status
	}
	if err := s.recordNotice(r.Context(), read(body)); err != nil {
		return err
	}
	return succeed()
}

func (s *Service) recordNotice(ctx context.Context, notice mail.Notice) error {
	origin, isOurs := notice.Origin(s.cfg.Secret.BounceKeys(), s.cfg.Now())
	if !isOurs {
		return nil
	}
	log := s.cfg.Log.With("organization", origin.Organization, "topic", origin.Reason.String())
	if origin.Order != (holdfast.OrderID{}) {
		log = log.With("order", origin.Order.String())
	}
	problem := &command.RecordEmailProblem{Organization: origin.Organization, Address: origin.Address}
	switch notice.Kind {
	case mail.Complaint:
		log.InfoContext(ctx, "an email was reported as spam")
		problem.Complaint = true
	case mail.Bounce:
		log.InfoContext(ctx, "an email has bounced", "status", notice.Status)
		if origin.ToFriend {
			problem.Transfer = origin.Order
			if err := s.markAttendee(ctx, origin); err != nil {
				return err
			}
		} else if origin.Order != (holdfast.OrderID{}) {
			if err := s.markOrder(ctx, origin); err != nil {
				return err
			}
		}
	default:
		log.InfoContext(ctx, "a notice about an email is ignored, because it reports no failure and no complaint")
		return nil
	}
	if origin.Organization == "" { // an operator's event has no staff to tell
		return nil
	}
	err := conn.Of(s.cfg.Client).SubmitToDirectory(ctx, problem)
	if errors.Is(err, holdfast.CustomersFull) { // a repeat would not help
		log.WarnContext(ctx, "there is no room for the record of a bounce or a complaint")
		return nil
	}
	return err
}

// markOrder records the bounce of an email to a buyer in their order, where a correction of the address clears it.
func (s *Service) markOrder(ctx context.Context, origin mail.Origin) error {
	return s.reportBounce(ctx, &command.ReportBounce{Order: origin.Order, Round: origin.Round, Reason: origin.Reason})
}

// reportBounce ignores an order that no longer exists.
func (s *Service) reportBounce(ctx context.Context, report *command.ReportBounce) error {
	_, err := conn.Of(s.cfg.Client).Submit(ctx, holdfast.EventRef{ID: report.Order.Event()}, report)
	if errors.Is(err, holdfast.OrderUnknown) || errors.Is(err, holdfast.EventUnknown) || errors.Is(err, holdfast.NotFound) {
		return nil
	}
	return err
}
