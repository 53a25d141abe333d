package checkouthttp

import (
	"errors"
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// webhook handles a webhook of the payment provider. It answers 2xx only after the resulting changes are committed, and
// 503 if that is not possible right now. The provider then sends the webhook again.
func (s *Service) webhook(r *server.Request) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return apierror.Invalid("body", "it cannot be read")
	}
	signature := r.Header.Get(accounts.WebhookSignatureHeader)
	err = s.cfg.Accounts.HandleWebhook(r.Context(), r.PathValue("organization"), body, signature)
	if err != nil {
		if _, known := errors.AsType[*holdfast.Error](err); !known {
			s.cfg.Log.WarnContext(r.Context(), "a webhook of the payment provider was refused", "organization", r.PathValue("organization"), "err", err)
		}
		return err
	}
	r.Conn().Prove(overload.Internal)
	return r.NoContent()
}
