package shop

import (
	"cmp"
	"context"
	"encoding/hex"
	"iter"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves what is public about a ballot: its state and its record. See docs/concepts/fairness.md.

// BallotResponse is the public state of a ballot.
type BallotResponse struct {
	Phase    string   `json:"phase"`
	State    string   `json:"state" jsonschema_extras:"enumOf=BallotState"`
	Ended    bool     `json:"ended"` // no entry can get seats any more
	Dates    []string `json:"dates"` // the names of the events that share it, by their start
	OpensMs  int64    `json:"opens_ms"`
	ClosesMs int64    `json:"closes_ms"`
	Entries  int      `json:"entries"`
	Banned   int      `json:"banned,omitempty"` // entries that staff excluded before the seal
	// When the organizer called the ballot off after its seal. From draw_ms on, they may have known the result.
	AbandonedMs int64 `json:"abandoned_ms,omitempty"`
	// The SHA-256 of the record up to its seal, in hex. It is absent until the ballot is sealed, and without entries.
	Digest       string `json:"digest,omitempty"`
	DrawMs       int64  `json:"draw_ms,omitempty"` // when the draw becomes possible
	Round        uint64 `json:"round,omitempty"`   // of the beacon
	DecidedMs    int64  `json:"decided_ms,omitempty"`
	Winners      int    `json:"winners"`
	Seats        int    `json:"seats"`   // the winners' tickets
	Waiting      int    `json:"waiting"` // entries that may still get an offer
	ServerTimeMs int64  `json:"server_time_ms"`
}

func (s *Service) getBallot(r *server.Request) error {
	phase, err := ballotPhase(r)
	if err != nil {
		return err
	}
	ballot, err := s.publicBallot(r, phase)
	if err != nil {
		return err
	}
	response, err := s.newBallotResponse(r.Context(), &ballot)
	if err != nil {
		return err
	}
	httpcache.Share(r.Writer.Header(), httpcache.ForOneSecond)
	return r.JSON(http.StatusOK, response)
}

func (s *Service) newBallotResponse(ctx context.Context, b *holdfast.Ballot) (BallotResponse, error) {
	response := BallotResponse{
		Phase:        b.Phase,
		State:        b.State.String(),
		Ended:        b.Ended,
		Dates:        []string{},
		OpensMs:      holdfast.WallMs(b.OpensAt),
		ClosesMs:     holdfast.WallMs(b.ClosesAt),
		Entries:      b.Entries,
		Banned:       b.Banned,
		AbandonedMs:  holdfast.WallMs(b.AbandonedAt),
		Digest:       digestOf(b),
		DrawMs:       holdfast.WallMs(b.DrawAt),
		Round:        b.Round,
		DecidedMs:    holdfast.WallMs(b.DecidedAt),
		Winners:      b.Winners,
		Seats:        b.Seats,
		Waiting:      b.Waiting,
		ServerTimeMs: s.cfg.Now().UnixMilli(),
	}
	dates, err := s.datesOf(ctx, b)
	for _, date := range dates {
		response.Dates = append(response.Dates, date.Ref.Name)
	}
	return response, err
}

// digestOf returns the digest of a ballot's record in hex, or "" if it has no record.
func digestOf(b *holdfast.Ballot) string {
	if b.Digest == [32]byte{} {
		return ""
	}
	return hex.EncodeToString(b.Digest[:])
}

// ballotPhase returns the phase that the request's address names, or else that of usualBallot.
func ballotPhase(r *server.Request) (*eventspec.Phase, error) {
	spec := r.Event.Spec()
	if at := spec.BallotPhaseNamed(r.URL.Query().Get("phase"), r.Now().UnixMilli()); at >= 0 {
		return &spec.Phases[at], nil
	}
	return nil, apierror.NotFound("ballot")
}

// usualBallot returns the phase whose ballot matters to visitors now, or nil if the event has no ballot. The shard's
// commands are for this one.
func usualBallot(r *server.Request) *eventspec.Phase {
	spec := r.Event.Spec()
	if at := spec.BallotPhaseAt(r.Now().UnixMilli()); at >= 0 {
		return &spec.Phases[at]
	}
	return nil
}

// ballotName names a ballot as one of its dates does.
type ballotName struct {
	event holdfast.EventID
	phase string
}

// ballotMaxAge is how long all visitors get the same state of a ballot.
const ballotMaxAge = 250 * time.Millisecond

// publicBallot returns the state of a phase's ballot. Callers must not modify its dates.
func (s *Service) publicBallot(r *server.Request, phase *eventspec.Phase) (holdfast.Ballot, error) {
	return s.ballots.Load(r.Context(), ballotName{r.Event.Ref.ID, phase.Name}, func() (holdfast.Ballot, time.Duration, error) {
		ballot, err := conn.Ask(r.Context(), s.cfg.Client, r.Event.Ref, query.Ballot, query.BallotRequest{Phase: phase.Name})
		return ballot, ballotMaxAge, err
	})
}

// ballotDates are the dates that share a ballot, by their start.
type ballotDates []*eventcache.Event

func (dates ballotDates) refs() (refs []holdfast.EventRef) {
	for _, date := range dates {
		refs = append(refs, date.Ref)
	}
	return refs
}

// datesOf loads the dates of a ballot, without those that visitors cannot see.
func (s *Service) datesOf(ctx context.Context, b *holdfast.Ballot) (dates ballotDates, _ error) {
	for _, id := range b.Dates {
		date, err := s.cfg.Events.Get(ctx, id.String())
		if err == nil {
			dates = append(dates, date)
		} else if status, _ := server.HTTPError(err); status != http.StatusNotFound {
			return nil, err
		}
	}
	slices.SortStableFunc(dates, func(a, b *eventcache.Event) int {
		return cmp.Compare(a.Spec().Details.Starts.UnixMs, b.Spec().Details.Starts.UnixMs)
	})
	return dates, nil
}

// Limits on downloads of a record. One that waits for its reader costs only the memory of a page, so the budget admits many.
// Few of them read from the shard at a time.
const (
	recordDownloadsPerNetwork = 2
	recordReadsMax            = 4
	recordDownloadMax         = 15 * time.Minute
)

// recordMaxAge lets caches keep a record that can still grow, or whose URL can come to mean another ballot.
const recordMaxAge = "public, max-age=10"

// getBallotRecord streams the public record of a ballot. A request that names the digest gets only that record, which
// caches may keep for ever once the ballot is decided or abandoned.
func (s *Service) getBallotRecord(r *server.Request) error {
	phase, err := ballotPhase(r)
	if err != nil {
		return err
	}
	ballot, err := s.publicBallot(r, phase)
	if err != nil {
		return err
	}
	digest := digestOf(&ballot)
	wanted := r.URL.Query().Get("digest")
	if digest == "" || wanted != "" && wanted != digest {
		return apierror.NotFound("record: a ballot with entries has one from its seal on")
	}
	control := recordMaxAge
	version := holdfast.BallotSealed
	if ballot.State == holdfast.BallotDecided || ballot.State == holdfast.BallotAbandoned {
		version = ballot.State
		if wanted != "" {
			control = httpcache.Forever
		}
	}
	httpcache.Share(r.Writer.Header(), control)
	if r.NotModified(`"` + digest + "-" + version.String() + `"`) {
		return nil
	}
	if !s.recordDownloads.Take(r.Address, 1, 0, recordDownloadsPerNetwork) {
		return r.LimitExceeded(time.Minute, "too_many_downloads", "your network is already downloading records; try again later")
	}
	defer s.recordDownloads.Release(r.Address, 1)
	defer s.cfg.Gate.Suspend(r.Address)()
	return r.InTurn(budget.Download, func() error { return s.streamRecord(r, phase) })
}

// streamRecord writes each page of the record as it arrives. If that fails after the first, it cuts the connection, so that
// neither the reader nor a cache takes a part for the whole.
func (s *Service) streamRecord(r *server.Request, phase *eventspec.Phase) error {
	ctx, cancel := context.WithTimeout(r.Context(), recordDownloadMax)
	defer cancel()
	control := http.NewResponseController(r.Writer)
	begun := false
	// The leader answers, so the record is at least as far as the state from which its ETag was made.
	next, stop := iter.Pull2(conn.Pages(ctx, s.cfg.Client, r.Event.Ref, query.BallotRecord, query.BallotRequest{Phase: phase.Name}))
	defer stop()
	for {
		s.recordReads <- struct{}{}
		part, err, ok := next()
		<-s.recordReads
		if !ok {
			return nil
		}
		if err != nil && !begun {
			return err
		}
		if err != nil {
			s.cfg.Log.WarnContext(r.Context(), "the download of a ballot's record broke off", "event", r.Event.Ref.ID.String(), "err", err)
			panic(http.ErrAbortHandler)
		}
		if !begun {
			r.Writer.Header().Set("Content-Type", "application/jsonl")
			r.Writer.Header().Set("Content-Disposition", `attachment; filename="ballot.jsonl"`)
			begun = true
		}
		if r.Method == http.MethodHead {
			return nil
		}
		_ = control.SetWriteDeadline(time.Now().Add(server.WriteTimeout)) // fails only for a writer without deadlines
		if _, err := r.Writer.Write(part); err != nil {
			panic(http.ErrAbortHandler)
		}
	}
}
