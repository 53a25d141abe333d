package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
	"github.com/holdfast-db/holdfast/internal/simulation/pastyear"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file starts the site that "bench year" measures. It reaches the processes only by HTTP and by their own command
// line, so they may be of another build.

const (
	// yearKeys is how many API keys take turns, so that none reaches its rate limit.
	yearKeys = 32
	// yearPatience is how long a start, or the work in the background for one call, may take.
	yearPatience = 3 * time.Minute
)

// yearSite is one node with two frontends, a payment sandbox and an email server.
type yearSite struct {
	dir     string
	cluster *localcluster.Cluster
	shop    *localcluster.Shop
	mail    localcluster.EmailServer
	keys    []*organizer.Client // of owners of company.Theatre
	nextKey atomic.Int64

	company    *company.Company // nil with --against
	regulars   []person.Person
	quietMonth time.Time
	feedSince  time.Time
	idle       time.Duration
	emailsDue  int64 // how many emails the calls have caused
	newEvents  int
}

func (s *yearSite) url() string { return s.shop.Addresses[0] }

func (s *yearSite) staff() organizer.Caller { return s.keys[s.nextKey.Add(1)%int64(len(s.keys))] }

func (s *yearSite) openCompany(ctx context.Context, size company.Size) (err error) {
	s.cluster, s.company, err = pastyear.Start(ctx, localcluster.Config{Dir: s.dir, Nodes: 1},
		company.Config{Size: size})
	if err != nil {
		return err
	}
	s.regulars = s.company.Regulars
	s.quietMonth = s.company.QuietMonth
	emailConfig := filepath.Join(s.dir, "email.yaml")
	if err := s.mail.Start(emailConfig); err != nil {
		return err
	}
	return s.openShop(ctx, "--email-config", emailConfig)
}

// openShop starts the frontends with these flags, and makes the API keys.
func (s *yearSite) openShop(ctx context.Context, flags ...string) (err error) {
	if err := s.awaitNode(ctx); err != nil {
		return err
	}
	const limit = localcluster.ProviderLimitDefault
	s.shop, err = s.cluster.StartShop(localcluster.ShopConfig{
		Sandbox: sandbox.Config{Account: localcluster.ShopAccount, ReadsPerSecond: limit, WritesPerSecond: limit,
			TotalPerSecond: limit},
		Flags: append(flags, "--drain-delay", "0s", "--drand-relays", ""),
	})
	if err != nil {
		return err
	}
	if err := s.await(ctx, s.url()+"/readyz"); err != nil {
		return err
	}

	printed, err := s.operate(ctx, "api-key", "create", company.Theatre, "bench", "owner")
	if err != nil {
		return err
	}
	var key organizer.APIKey
	if err := json.Unmarshal(printed, &key); err != nil {
		return fmt.Errorf("api-key create: %w", err)
	}
	first := &organizer.Client{URL: s.url(), Token: key.Key}
	for i := range yearKeys {
		key, err := organizer.CreateAPIKey.Call(ctx, first,
			organizer.APIKeyRequest{Name: fmt.Sprint("bench-", i), Role: holdfast.RoleOwner})
		if err != nil {
			return err
		}
		c := &organizer.Client{URL: s.url(), Token: key.Key}
		s.keys = append(s.keys, c)
		// A key's first call connects to the node, which is no part of any call's cost.
		if _, err := organizer.ListWebhooks.Call(ctx, c, organizer.None{}); err != nil {
			return err
		}
	}
	return nil
}

// operate runs an operator's command with the site's own program, and returns its JSON.
func (s *yearSite) operate(ctx context.Context, args ...string) ([]byte, error) {
	node := s.cluster.Members[0]
	cmd := exec.CommandContext(ctx, node.Program, append(args, "--endpoints", node.Endpoint, "-o", "json")...)
	cmd.Dir = s.dir
	var complaint strings.Builder
	cmd.Stderr = &complaint
	printed, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s%s", args[0], args[1], err, printed, &complaint)
	}
	return printed, nil
}

func (s *yearSite) awaitNode(ctx context.Context) error {
	return s.await(ctx, "http://"+s.cluster.Members[0].AdminAddress+"/readyz")
}

// await waits until a URL answers with status 200.
func (s *yearSite) await(ctx context.Context, url string) error {
	ctx, cancel := context.WithTimeout(ctx, yearPatience)
	defer cancel()
	for !localcluster.RespondsOK(ctx, url) {
		if err := s.cluster.CheckRunning(); err != nil {
			return err
		}
		if !timing.Sleep(ctx, 50*time.Millisecond) {
			return fmt.Errorf("wait for %s: %w", url, ctx.Err())
		}
	}
	return nil
}

// awaitEmails waits until the emails of all calls so far have arrived.
func (s *yearSite) awaitEmails(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, yearPatience)
	defer cancel()
	for s.mail.Received.Load() < s.emailsDue {
		if !timing.Sleep(ctx, time.Millisecond) {
			return fmt.Errorf("%d of %d emails have arrived: %w", s.mail.Received.Load(), s.emailsDue, ctx.Err())
		}
	}
	return nil
}

func (s *yearSite) close() error {
	var errs []error
	if s.cluster != nil {
		errs = append(errs, s.cluster.Stop())
	}
	if s.shop != nil {
		errs = append(errs, s.shop.Close())
	}
	s.mail.Close()
	return errors.Join(append(errs, os.RemoveAll(s.dir))...)
}
