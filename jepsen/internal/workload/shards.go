package workload

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// wholeShards is a workload in which an operator adds a shard, and then pauses and resumes all shards again and again,
// as after a restore from a backup. The other workloads then run on a cluster with that past.
var wholeShards = Workload{
	Name: "shards", RunsFirst: true,
	Start: func(_ context.Context, e *Env) (Job, error) {
		return startScripts(e, "shards", 30*time.Millisecond, func(s *script) {
			const seats = 100
			time.Sleep(e.Length / 10) // let the first fault begin
			s.addShards()
			s.step("set a quota", func(ctx context.Context) error {
				return admin.Of(s.Client).PutOrganization(ctx, holdfast.Organization{Name: "acme", Quotas: holdfast.Quotas{Users: 5000}})
			})
			s.step("create the ticket key", func(ctx context.Context) error {
				_, err := ticket.Salt(ctx, s.Client)
				return err
			})
			s.setUpOrganization()
			s.create(s.scriptSpec("shards", seats))
			s.send(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
			for n := 1; s.err == nil && n < seats && (n == 1 || !s.shouldStop()); n++ {
				s.pauseAndResume(holdfast.RestoreEpoch(n), holdfast.SeatIndex(n))
			}
		}), nil
	},
}

// addShards adds shards until the cluster has Env.Shards of them.
func (s *script) addShards() {
	s.step("add a shard", func(ctx context.Context) error {
		if len(s.shards()) >= s.Shards {
			return nil // AddShard is not idempotent, and a try without an answer has added the shard
		}
		_, err := s.admin().AddShard(ctx)
		return err
	})
	s.expect("the shard was added", len(s.shards()) >= s.Shards, true)
}

// setUpOrganization sends the commands of an organization's owners, and others of the directory. Each must bear a
// repeat after a lost answer.
func (s *script) setUpOrganization() {
	const (
		name = "acme"
		mail = "invited@example.org"
	)
	for _, cmd := range []command.Command{
		&command.PutProfile{Organization: name, Profile: organization.Profile{Name: "Acme"}},
		&command.PutTranslations{Organization: name,
			Translations: []organization.Translation{{Language: "de", Original: "Child", Text: "Kind"}}},
		&command.PutInvitation{User: holdfast.User{Organization: name, Email: mail, Role: holdfast.RoleViewer},
			ExpiresMs: math.MaxInt64},
		&command.AnswerInvitation{Organization: name, Email: mail, Accept: true},
		&command.NoteKeyUse{Organization: name, Email: mail},
		&command.EndSession{Session: organization.Session{Email: mail, ID: [16]byte{1}, UntilMs: math.MaxInt64}},
		&command.PutWebhook{Organization: name, Secret: organization.EncryptedSecret{1},
			Webhook: organization.Webhook{ID: "hook", URL: "https://example.invalid"}},
		&command.RecordEmailProblem{Organization: name, Address: holdfast.EmailHash{1}, Complaint: true},
		&command.PutCustomer{Organization: name, Address: holdfast.EmailHash{2}, ConfirmedMs: 1},
		&command.RecordDelivery{Organization: name, Webhook: "hook", Delivery: organization.Delivery{Message: "one"}},
		&command.PutWebhook{Organization: name, Webhook: organization.Webhook{ID: "hook"}},
		&command.PutPaymentAccount{Account: organization.PaymentAccount{Organization: name, ID: "acct_gone"}},
		&command.PutPaymentMode{Mode: holdfast.ModeTest},
		&command.PutRemoval{Removal: holdfast.Removal{Name: "gone", AtMs: 1}},
		&command.StartRehearsal{Organization: name, Rehearsal: "rh_1", Original: "no-such-event",
			Key:  make([]byte, organization.RehearsalKeyBytes),
			Plan: organization.RehearsalPlan{Visitors: 10, Generators: 1, ArrivalSeconds: 1, SaleSeconds: 1}},
		&command.HostRehearsal{Rehearsal: "rh_1", Host: organization.RehearsalHost{Process: "p", URL: "http://127.0.0.1:1"}},
		&command.StopRehearsal{Organization: name, Rehearsal: "rh_1"},
		&command.EndRehearsal{Rehearsal: "rh_1", Process: "p", Failure: "it was stopped"},
	} {
		s.step(command.KindOfCommand(cmd).String(), func(ctx context.Context) error {
			*cmd.Head() = command.Header{}
			err := conn.Of(s.Client).SubmitToDirectory(ctx, cmd)
			if errors.Is(err, holdfast.EventChanged) { // a frontend has taken the rehearsal up, or it has ended already
				return nil
			}
			return err
		})
	}
}

// pauseAndResume raises the restore epoch while a capture is pending. Until the shard resumes it must sell nothing, and
// the capture must stay in the outbox.
func (s *script) pauseAndResume(epoch holdfast.RestoreEpoch, seat holdfast.SeatIndex) {
	p := s.hold(holdfast.OK, holdfast.AccessCode{}, seat)
	s.sell(p)
	s.setEpoch(epoch, false)
	s.hold(holdfast.EventPaused, holdfast.AccessCode{}, 0)
	capture := s.effect(holdfast.EffectCapture, p.hold)
	s.step("resume with the previous epoch", func(ctx context.Context) error {
		switch err := s.admin().SetRestoreEpoch(ctx, s.event.Shard, epoch-1, true); {
		case err == nil:
			return errors.New("it was accepted")
		case !errors.Is(err, holdfast.RestoreEpochStale):
			return err
		}
		return nil
	})
	s.setEpoch(epoch, true)
	s.send(holdfast.OK, &command.RetryEffect{Effect: capture.ID})
	s.complete(holdfast.EffectCapture, p)
	if errors.Is(s.err, errOutcomeLost) { // the other workloads need shards that sell
		s.err = nil
		s.setEpoch(epoch, false)
		s.setEpoch(epoch, true)
		s.fail("resume", errOutcomeLost)
	}
}

func (s *script) setEpoch(epoch holdfast.RestoreEpoch, reconciled bool) {
	for _, shard := range s.shards() {
		s.step(fmt.Sprint("set the restore epoch of shard ", shard), func(ctx context.Context) error {
			return s.admin().SetRestoreEpoch(ctx, shard, epoch, reconciled)
		})
	}
}
