package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Refusal is the error returned when the shard refuses a command. Outcome is the reason, which can also be tested with
// errors.Is, as in errors.Is(err, holdfast.SeatSold). Which of the other fields are set depends on the outcome.
type Refusal struct {
	Op          string
	Outcome     holdfast.Outcome
	Command     holdfast.CommandID // the command that was refused
	LogPosition holdfast.LogPosition

	Hold           holdfast.HoldID      // for BuyerHasHold: the buyer's open hold
	Unavailable    []holdfast.SeatIndex // requested seats that are not available
	Alternatives   []holdfast.SeatIndex // free seats near the requested ones, as many as were requested
	RemainingLimit int                  // how many more tickets the buyer may hold or buy
	RetryAfter     time.Duration        // how long to wait before trying again
	Version        uint32               // for a refused change to an event: the current version of its spec
	Field, Reason  string               // for EventConflict: the first conflicting field, if any, and why
	Entry          EntryStatus          // for a refused waiting room command: the visitor's status
}

func (r *Refusal) Error() string {
	switch {
	case r.Field != "":
		return r.Op + ": " + r.Field + " cannot change: " + r.Reason + "; nothing was changed"
	case r.Reason != "":
		return r.Op + ": " + r.Reason + "; nothing was changed"
	}
	return r.Op + ": " + r.Outcome.Error()
}

// Unwrap returns the Outcome, so that errors.Is(err, holdfast.SeatSold) works.
func (r *Refusal) Unwrap() error { return r.Outcome }

// refusal returns a *Refusal if the shard refused cmd, and nil if it executed it.
func (r *Result) refusal(op string, cmd command.Command) error {
	if r.Outcome == holdfast.OK {
		return nil
	}
	return &Refusal{Op: op, Outcome: r.Outcome, Command: cmd.Head().ID, LogPosition: r.LogPosition,
		Hold: r.Hold, Unavailable: r.Unavailable, Alternatives: r.Alternatives, RemainingLimit: int(r.RemainingLimit),
		RetryAfter: time.Duration(r.RetryAfterMs) * time.Millisecond, Version: r.Version, Entry: r.entryStatus()}
}

// batchError converts the failure in a batch's response to a *holdfast.Error.
func batchError(f *api.Failure) *holdfast.Error {
	return &holdfast.Error{Kind: holdfast.Kind(f.GetKind()), Message: f.GetMessage(), Field: f.GetField(), Shard: holdfast.ShardID(f.GetShard()),
		Leader: f.GetLeader(), RetryAfter: time.Duration(f.GetRetryAfterMs()) * time.Millisecond}
}

// kindsByCode classifies errors that carry no holdfast.Kind because they come from gRPC itself or from a proxy. Status
// codes that are not listed become holdfast.Internal.
var kindsByCode = map[codes.Code]holdfast.Kind{
	codes.Unavailable:       holdfast.Unavailable,
	codes.DeadlineExceeded:  holdfast.Unavailable,
	codes.Canceled:          holdfast.Unavailable,
	codes.Aborted:           holdfast.Unavailable,
	codes.ResourceExhausted: holdfast.Overloaded,
	codes.InvalidArgument:   holdfast.Invalid,
	codes.Unimplemented:     holdfast.Invalid,
	codes.NotFound:          holdfast.NotFound,
	codes.PermissionDenied:  holdfast.Denied,
	codes.Unauthenticated:   holdfast.Denied,
}

// contextErrors maps gRPC status codes to the equivalent context errors.
var contextErrors = map[codes.Code]error{
	codes.Canceled:         context.Canceled,
	codes.DeadlineExceeded: context.DeadlineExceeded,
}

// toError converts err to a *holdfast.Error. For a gRPC error, it rebuilds the server's original error from the status
// details or, if there are none, derives the kind from the status code. Do not use toError when a stream breaks with
// commands in flight: they may have been executed, so the kind must be holdfast.Unknown regardless of the status code.
func toError(err error) *holdfast.Error {
	if known, ok := errors.AsType[*holdfast.Error](err); ok {
		return known
	}
	if errors.Is(err, io.EOF) {
		return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the member closed the stream"}
	}
	s := status.Convert(err)
	e := &holdfast.Error{Kind: holdfast.Internal, Message: s.Message()}
	if kind, ok := kindsByCode[s.Code()]; ok {
		e.Kind, e.Err = kind, contextErrors[s.Code()]
	}
	for _, detail := range s.Details() {
		info, ok := detail.(*errdetails.ErrorInfo)
		if !ok || info.GetDomain() != "holdfast" {
			continue
		}
		for _, kind := range holdfast.Kinds() {
			if kind.String() == info.GetReason() {
				e.Kind = kind
			}
		}
		// The code above may have set e.Err to a context error, based on the gRPC status code. Clear it: this status
		// came from the server, so it does not mean that the caller's context has ended.
		e.Err = nil
		meta := info.GetMetadata()
		shard, _ := strconv.ParseUint(meta["shard"], 10, 32)
		wait, _ := strconv.ParseUint(meta["retry_after_ms"], 10, 32)
		e.Field, e.Leader, e.Shard, e.RetryAfter = meta["field"], meta["leader"], holdfast.ShardID(shard), time.Duration(wait)*time.Millisecond
	}
	return e
}

// withOp returns a copy of err with its Op field set. It must not modify err, which all calls of a failed batch share.
func withOp(op string, err error) error {
	e := *toError(err)
	e.Op = op
	return &e
}

// atMember returns a copy of err whose message begins with the member's address.
func atMember(address string, err error) error {
	e := *toError(err)
	e.Message = address + ": " + e.Message
	return &e
}

func invalid(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Field: field, Message: fmt.Sprintf(format, args...)}
}

var errClosed error = &holdfast.Error{Kind: holdfast.Unavailable, Message: "the client is closed; nothing was changed"}
