package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// This file has the site at which "bench features" times its features. featuredata.go has what is added to it.

// A stage is a site of one size. It keeps the first error of a call, and does nothing after it, so that a feature reads
// as a list of steps.
type stage struct {
	yearSite
	ctx    context.Context
	size   featureSize
	seed   uint64
	random *rand.Rand
	err    error

	client *client.Client
	arena  holdfast.EventRef // the date that is half sold
	order  organizer.Order   // one of its orders
	made   featureData
	serial int

	bytes      atomic.Int64 // of requests, answers and emails
	savedBytes int64        // of the files that were saved for commands
	commandCPU time.Duration
	codes      sync.Map // the last code that was emailed to each address
}

func newStage(ctx context.Context, size featureSize, seed uint64) *stage {
	return &stage{ctx: ctx, size: size, seed: seed, random: rand.New(rand.NewPCG(seed, 0))}
}

var emailedCode = regexp.MustCompile(`\b[A-Z2-7]{5}-[A-Z2-7]{5}\b`)

// open starts the site. The caller must close it, also after an error.
func (s *stage) open() (err error) {
	if s.dir, err = os.MkdirTemp("", "holdfast-bench-"); err != nil {
		return err
	}
	s.mail.OnEmail = func(to string, raw []byte) {
		s.bytes.Add(int64(len(raw)))
		if strings.HasSuffix(to, regularsDomain) {
			s.codes.Store(to, string(emailedCode.Find(raw)))
		}
	}
	size := company.Size{Events: s.size.Events, Coming: (s.size.Events - company.EventsMin) / 5, Seed: s.seed,
		ArenaSeats: s.size.Seats}
	if err := s.openCompany(s.ctx, size); err != nil {
		return err
	}
	debug.FreeOSMemory()
	if s.client, err = client.New(s.cluster.Endpoints()); err != nil {
		return err
	}
	for _, key := range s.keys {
		key.HTTP = &http.Client{Transport: s}
	}
	// The company's webhooks lead nowhere, so their effects would stay pending.
	for _, webhook := range ask(s, organizer.ListWebhooks, organizer.None{}).Items {
		ask(s, organizer.DeleteWebhook, organizer.WebhookRef{Webhook: webhook.ID})
	}
	_, err = s.operate(s.ctx, "organization", "set", company.Theatre, "--seats", fmt.Sprint(stageSeatsMax))
	s.fail(err)

	date := s.company.Arena.Dates[0]
	s.arena = date.EventRef
	s.order = ask(s, organizer.GetOrder, organizer.OrderRef{Event: date.Name, Order: date.Order(company.Paid).ID.String()})
	s.fillSearchIndex()
	s.awaitRest(s.ctx)
	return s.err
}

const (
	regularsDomain = "@example.net"
	// stageSeatsMax is the quota of seats. Many features need a copy of the arena for each call.
	stageSeatsMax = 50_000_000
)

// fillSearchIndex searches all events once. The frontend would otherwise read them in the background of some other feature.
func (s *stage) fillSearchIndex() {
	request := organizer.FindRequest{Query: "Nobody"}
	for hasMore := true; hasMore; {
		found := ask(s, organizer.FindOrders, request)
		hasMore = found.HasMore
		request.Cursor = found.NextCursor
	}
}

func (s *stage) close() error {
	var err error
	if s.client != nil {
		err = s.client.Close()
	}
	return errors.Join(err, s.yearSite.close())
}

// fail keeps err, unless it is nil or the stage has failed already.
func (s *stage) fail(err error) {
	if s.err == nil {
		s.err = err
	}
}

// want fails unless a call has done what it is timed for.
func (s *stage) want(ok bool, format string, args ...any) {
	if !ok {
		s.fail(fmt.Errorf(format, args...))
	}
}

// next returns a number that it has not returned before.
func (s *stage) next() int {
	s.serial++
	return s.serial
}

// unique returns a name that it has not returned before.
func (s *stage) unique(prefix string) string { return fmt.Sprintf("%s-%05d", prefix, s.next()) }

// ask calls an operation as an owner.
func ask[In, Out any](s *stage, op organizer.Operation[In, Out], in In) (out Out) {
	s.do(op.Row, &in, &out)
	return out
}

// do calls an operation as an owner, and reads a file that it returns to its end.
func (s *stage) do(row *organizer.Row, in, out any) {
	if s.err != nil {
		return
	}
	s.fail(s.staff().Do(s.ctx, row, in, out))
	if file, ok := out.(*organizer.File); ok && s.err == nil {
		s.fail(file.Write(io.Discard))
	}
}

// run runs the command line as an owner.
func (s *stage) run(input string, args []string) {
	cmd := exec.CommandContext(s.ctx, s.cluster.Members[0].Program, args...)
	cmd.Dir = s.dir
	cmd.Env = []string{cli.SiteEnv + "=" + s.url(), cli.APIKeyEnv + "=" + s.keys[s.next()%len(s.keys)].Token}
	cmd.Stdin = strings.NewReader(input)
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	printed, err := cmd.Output()
	if err != nil {
		s.fail(fmt.Errorf("holdfast %.200s: %w: %.500s", strings.Join(args, " "), err, &complaint))
		return
	}
	s.commandCPU += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	s.bytes.Add(int64(len(printed)))
}

// saveFile returns the path of a new file.
func (s *stage) saveFile(content []byte) string { return s.saveFileAs(s.unique("file"), content) }

func (s *stage) saveFileAs(name string, content []byte) string {
	path := filepath.Join(s.dir, name)
	s.fail(os.WriteFile(path, content, 0o600))
	s.savedBytes += int64(len(content))
	return path
}

// RoundTrip implements http.RoundTripper. It counts the bytes of the bodies, without their compression.
func (s *stage) RoundTrip(request *http.Request) (*http.Response, error) {
	s.bytes.Add(max(0, request.ContentLength))
	response, err := http.DefaultTransport.RoundTrip(request)
	if err == nil {
		response.Body = countedBody{response.Body, &s.bytes}
	}
	return response, err
}

type countedBody struct {
	io.ReadCloser
	bytes *atomic.Int64
}

func (b countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.bytes.Add(int64(n))
	return n, err
}
