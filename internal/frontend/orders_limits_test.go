package frontend_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
)

func TestABounceMayBeAsLongAsTheGuideSays(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	order := s.Buy(webtest.NewBrowser(t), 1, "typo@example.org")
	emails, _ := s.Settle()
	longest := fmt.Sprintf("%-65536s", fmt.Sprintf(bounceText, "failed", emails[0].BounceToken))
	status := s.Send("POST /webhooks/bounces", io.MultiReader(strings.NewReader(longest), strings.NewReader("x")))
	if failed := s.Show(order).EmailFailed; status != 400 || failed {
		t.Errorf("beyond the limit: status %d, email_failed %v", status, failed)
	}
	status = s.Send("POST /webhooks/bounces", strings.NewReader(longest))
	if failed := s.Show(order).EmailFailed; status != 204 || !failed {
		t.Errorf("at the limit: status %d, email_failed %v", status, failed)
	}
}

func TestAnOfflineCopyIsKeptForTwoYearsAtMost(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	spec := webtest.PricedSpec()
	spec.Details.Starts.UnixMs = time.Now().Add(800 * day).UnixMilli()
	s := webtest.NewTransferShopOf(t, spec, webtest.BestSeats(1))
	afterEvent := time.UnixMilli(spec.EndMs()).Add(7 * day)
	for left, want := range map[time.Duration]time.Time{729 * day: afterEvent, 731 * day: afterEvent.Add(-day)} {
		later := s.Frontend.Cluster.Serve(s.Bank.Configure, func(c *frontend.Config) {
			c.Persons = s.Vault
			c.Now = func() time.Time { return afterEvent.Add(-left) }
		})
		webtest.NewBrowser(t).Get(later, s.Link).Want(200).WantText(fmt.Sprintf(`data-until="%d"`, want.UnixMilli()))
	}
}

// countingSender counts emails.
type countingSender struct{ begun atomic.Int64 }

func (s *countingSender) Deliver(context.Context, mail.Message) error {
	s.begun.Add(1)
	return nil
}

func TestTheMailerSendsEveryEmailThatItAcceptsForLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sender := &countingSender{}
		m := mailer.New(mailer.Config{Sender: sender, Frontends: 1, Log: slog.Default()})
		letter := m.LetterOf(nil, locale.English)
		letter.Subject = "Your position in the queue"
		ann := email.MustParse("ann@example.org")
		const pendingMax = 4096
		for i := range pendingMax + 1 {
			if accepted := m.SendLater(ann, letter); accepted != (i < pendingMax) {
				t.Fatalf("email %d is accepted: %v", i+1, accepted)
			}
		}
		go m.Run(t.Context())
		synctest.Wait()
		if sent := sender.begun.Load(); sent != pendingMax {
			t.Errorf("%d emails were sent, want %d", sent, pendingMax)
		}
	})
}
