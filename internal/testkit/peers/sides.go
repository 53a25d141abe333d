//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"time"
)

// This file measures each system once. Orders always come from the buyers of "holdfast bench checkout".

const (
	// buyersPerSeat is how many buyers want each seat in a comparison of claims.
	buyersPerSeat = 2
	// claimSeats lasts for six seconds at 50,000 claims a second. A run that sells all of them ends early.
	claimSeats = 300_000
	// providerKey is the shop's key at the payment sandbox of "holdfast bench checkout".
	providerKey = "sk_test_peers"
)

func ourOrders(buyers int) side {
	return func(ctx context.Context, s settings) (figures, error) {
		return s.bench(ctx, "checkout", "--buyers", strconv.Itoa(buyers))
	}
}

func ourClaims(callers, batch int) side {
	return func(ctx context.Context, s settings) (figures, error) {
		return s.bench(ctx, "claims", "--callers", strconv.Itoa(callers), "--batch", strconv.Itoa(batch),
			"--contend", strconv.Itoa(buyersPerSeat))
	}
}

// bench runs a benchmark of holdfast, which fails if its own checks do.
func (s settings) bench(ctx context.Context, args ...string) (figures, error) {
	cmd := exec.CommandContext(ctx, s.holdfast, "bench")
	cmd.Args = append(cmd.Args, args...)
	cmd.Args = append(cmd.Args, "--duration", s.duration.String(), "--no-ceiling", "-o", "json")
	cmd.Env = append(os.Environ(), "HOLDFAST_STRIPE_KEY="+providerKey)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it stops its cluster
	output, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return figures{}, fmt.Errorf("%w: %s", err, exit.Stderr)
	}
	if err != nil {
		return figures{}, err
	}
	var report struct {
		Orders    float64 `json:"orders_per_s"`
		Claims    float64 `json:"claims_per_s"`
		HoldP99Ms float64 `json:"hold_p99_ms"`
	}
	err = json.Unmarshal(output, &report)
	return figures{perSecond: report.Orders + report.Claims, holdP99Ms: report.HoldP99Ms}, err // a report has one of the two
}

func shopOrders(buyers int) side {
	return func(ctx context.Context, s settings) (f figures, err error) {
		db := &postgres{forShop: true}
		err = withStore(ctx, db, shopSeats, shopConnections, func() error {
			ports, err := freePorts(1)
			if err != nil {
				return err
			}
			provider := loopback(ports[0])
			l, err := net.Listen("tcp", loopback(0))
			if err != nil {
				return err
			}
			server := &http.Server{Handler: newShop(db.pool, "http://"+provider)}
			go func() { _ = server.Serve(l) }() // the buyers notice a failure
			f, err = s.bench(ctx, "checkout", "--buyers", strconv.Itoa(buyers), "--url", "http://"+l.Addr().String(),
				"--listen-provider", provider)
			return errors.Join(err, server.Close())
		})
		return f, err
	}
}

func storeClaims(newStore func() store, callers, batch int) side {
	return func(ctx context.Context, s settings) (f figures, err error) {
		w := workload{seats: claimSeats, callers: callers, contend: buyersPerSeat, batch: batch, duration: s.duration}
		measured := newStore()
		err = withStore(ctx, measured, w.seats, w.callers, func() error {
			ctx, cancel := context.WithTimeout(ctx, w.duration+30*time.Second)
			defer cancel()
			f, err = w.run(ctx, measured)
			return err
		})
		return f, err
	}
}

// withStore starts a store in a temporary folder, calls use, and removes both.
func withStore(ctx context.Context, s store, seats, connections int, use func() error) (err error) {
	dir, err := os.MkdirTemp("", "holdfast-peers-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	defer s.stop()
	if err := s.start(ctx, dir, seats, connections); err != nil {
		return err
	}
	return use()
}
