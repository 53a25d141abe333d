package frontend

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

// This file starts and stops a frontend.

// Open stores this frontend's public key in the cluster, so that others can verify the queue tokens that it signs. It
// then starts serving HTTP in the background.
func (s *Server) Open(ctx context.Context) error {
	if err := s.orders.Open(ctx); err != nil {
		return err
	}
	if err := s.queue.Open(ctx); err != nil {
		return err
	}
	s.wg.Go(func() { s.queue.SigningKeys.Run(s.ctx) })
	s.wg.Go(s.events.EvictIdle)
	s.wg.Go(s.reportReachability)
	s.wg.Go(func() { s.accounts.Run(s.ctx) })
	s.wg.Go(func() { s.rehearsals.Run(s.ctx) })
	providerOf := func(account string) checkout.ProviderInfo {
		if payments := s.accounts.ByID(account); payments != nil {
			return payments.ProviderInfo()
		}
		return checkout.ProviderInfo{}
	}
	admissionRate := func(account string) float64 { return providerOf(account).AdmissionRate }
	s.beaconFetcher.PaymentsPerSecond = func(account string) float64 { return providerOf(account).PaymentsPerSecond }
	s.wg.Go(func() { s.beaconFetcher.Run(s.ctx) })
	s.wg.Go(func() { s.beaconFetcher.WatchRelays(s.ctx) })
	s.wg.Go(func() { s.signIn.WatchProvider(s.ctx) })
	s.wg.Go(func() { s.bots.WatchCaptcha(s.ctx) })
	s.wg.Go(func() { s.events.ReportLatencies(s.cfg.Name, admissionRate, s.gate.Load) })
	s.wg.Go(s.runGate)
	s.wg.Go(func() { s.checkout.WatchOverduePayments(s.ctx) })
	s.wg.Go(func() { s.mailer.Run(s.ctx) })
	if pacer, ok := s.cfg.Email.(*mail.Pacer); ok {
		s.wg.Go(func() { pacer.Watch(s.ctx) })
	}
	s.listener.Start(func(err error) { s.serveResult <- err })
	s.cfg.Logger.Info("ready", "name", s.cfg.Name, "address", s.cfg.Listener.Addr().String(),
		"key", s.queue.SigningKeys.Signer().ID.String())
	return nil
}

// runGate runs until the server closes.
func (s *Server) runGate() {
	if s.cfg.NewProbe == nil {
		return
	}
	if err := s.gate.Run(s.ctx, s.cfg.NewProbe); err != nil {
		s.cfg.Logger.Error("the scheduler's latency cannot be measured, so buyers get no priority under overload", "err", err)
	}
}

// Handler returns the handler of all requests, for callers in the same process. Use it only after Open.
func (s *Server) Handler() http.Handler { return s.handler }

// Failed returns a channel that receives the error that stopped the server, or nil after Drain or Close. Only one value
// is sent.
func (s *Server) Failed() <-chan error { return s.serveResult }

// Drain shuts the server down gracefully; call AnnounceStop first. It refuses new connections, and closes event streams
// so that browsers reconnect to another frontend. It then waits until the running requests finish or ctx is cancelled.
func (s *Server) Drain(ctx context.Context) error {
	s.draining.Store(true)
	s.events.WakeStreams()
	return s.listener.Shutdown(ctx)
}

// closeTimeout is how long Close waits for running handlers, and then for their connections. Handlers normally return
// at once, because their context is cancelled.
const closeTimeout = 10 * time.Second

// Close stops the server and waits for its goroutines. Visitors in the middle of joining a queue are told to retry.
func (s *Server) Close() error {
	s.draining.Store(true)
	s.cancel()
	err := s.listener.Close()
	if waitErr := s.handlers.close(closeTimeout); waitErr != nil {
		// Some handlers are still running and could add to s.wg, so it is not safe to wait on it.
		return errors.Join(err, waitErr)
	}
	s.wg.Wait()
	s.office.Close()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if s.listener.Wait(ctx) != nil {
		return errors.Join(err, errors.New("the goroutines of some closed connections are still running"))
	}
	return err
}
