package conn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// refusal returns a *Refusal if the shard refused cmd, and nil if it executed it.
func (r *Result) refusal(cmd command.Command) error {
	if r.Outcome == holdfast.OK {
		return nil
	}
	return &holdfast.Refusal{Op: opOfCommand(cmd), Outcome: r.Outcome, Command: cmd.Head().ID, LogPosition: r.LogPosition,
		Hold: r.Hold, Unavailable: r.Unavailable, Alternatives: r.Alternatives,
		RemainingLimit: int(r.RemainingLimit),
		RetryAfter:     time.Duration(r.RetryAfterMs) * time.Millisecond, Version: r.Version, Entry: r.QueueEntryStatus(),
		Field: r.Field, Reason: r.Reason}
}

// opOfCommand returns what errors call a command, such as "begin payment".
func opOfCommand(cmd command.Command) string {
	return strings.ReplaceAll(command.KindOfCommand(cmd).String(), "_", " ")
}

// FailureError converts the failure in an answer to a *holdfast.Error.
func FailureError(f *api.Failure) *holdfast.Error {
	return &holdfast.Error{
		Kind:       holdfast.Kind(f.GetKind()),
		Message:    f.GetMessage(),
		Field:      f.GetField(),
		Shard:      holdfast.ShardID(f.GetShard()),
		Leader:     f.GetLeader(),
		RetryAfter: time.Duration(f.GetRetryAfterMs()) * time.Millisecond,
	}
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

// ToError converts err to a *holdfast.Error. For a gRPC error, it rebuilds the server's original error from the status
// details or, if there are none, derives the kind from the status code. Do not use toError when a stream breaks with
// commands in flight: they may have been executed, so the kind must be holdfast.Unknown regardless of the status code.
func ToError(err error) *holdfast.Error {
	if known, ok := errors.AsType[*holdfast.Error](err); ok {
		return known
	}
	if errors.Is(err, io.EOF) {
		return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the node closed the stream"}
	}
	s := status.Convert(err)
	e := &holdfast.Error{Kind: holdfast.Internal, Message: s.Message()}
	if kind, ok := kindsByCode[s.Code()]; ok {
		e.Kind = kind
		e.Err = contextErrors[s.Code()]
	}
	if advice := tlsAdvice(e.Message); advice != "" && s.Code() == codes.Unavailable && len(s.Details()) == 0 {
		e.Subcode = holdfast.SubcodeTLS
		e.Message = advice + " (" + e.Message + ")"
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
		e.Field = meta["field"]
		e.Leader = meta["leader"]
		e.Shard = holdfast.ShardID(shard)
		e.RetryAfter = time.Duration(wait) * time.Millisecond
	}
	return e
}

// WithOp returns a copy of err with its Op field set. It must not modify err, which all calls of a failed batch share.
func WithOp(op string, err error) error {
	e := *ToError(err)
	e.Op = op
	return &e
}

// atMember returns a copy of err whose message begins with the node's address.
func atMember(address string, err error) error {
	e := *ToError(err)
	e.Message = address + ": " + e.Message
	return &e
}

// Invalid returns an error of kind holdfast.Invalid that names the field.
func Invalid(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Field: field, Message: fmt.Sprintf(format, args...)}
}

var errClosed error = &holdfast.Error{Kind: holdfast.Unavailable, Message: "the client is closed; nothing was changed"}
