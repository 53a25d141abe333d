package rpc

import (
	"context"
	"errors"
	"strconv"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// errorDomain is the domain of every google.rpc.ErrorInfo that holdfast sends.
const errorDomain = "holdfast"

// codesByKind maps each error kind to a gRPC status code, for generic tools such as proxies. Several kinds share a
// code, so holdfast's client reads the exact kind from the ErrorInfo attached to the status.
var codesByKind = map[holdfast.Kind]codes.Code{
	holdfast.Invalid:     codes.InvalidArgument,
	holdfast.NotFound:    codes.NotFound,
	holdfast.Denied:      codes.PermissionDenied,
	holdfast.NotLeader:   codes.Unavailable,
	holdfast.Unavailable: codes.Unavailable,
	holdfast.Overloaded:  codes.ResourceExhausted,
	holdfast.Unknown:     codes.Aborted,
	holdfast.Halted:      codes.Unavailable,
	holdfast.Compacted:   codes.OutOfRange,
	holdfast.Internal:    codes.Internal,
}

// Status converts an error to a gRPC status, or returns nil if err is nil. Context errors get the code Canceled or
// DeadlineExceeded. Any other error that is not a *holdfast.Error gets the code Internal.
func Status(err error) error {
	if err == nil {
		return nil
	}
	var e *holdfast.Error
	if !errors.As(err, &e) {
		if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
			return status.FromContextError(err).Err()
		}
		e = &holdfast.Error{Kind: holdfast.Internal, Err: err}
	}
	info := &errdetails.ErrorInfo{
		Domain:   errorDomain,
		Reason:   e.Kind.String(),
		Metadata: map[string]string{"shard": e.Shard.String()},
	}
	if e.Field != "" {
		info.Metadata["field"] = e.Field
	}
	if e.Leader != "" {
		info.Metadata["leader"] = e.Leader
	}
	if ms := millis(e.RetryAfter); ms > 0 {
		info.Metadata["retry_after_ms"] = strconv.FormatUint(uint64(ms), 10)
	}
	code, ok := codesByKind[e.Kind]
	if !ok {
		code = codes.Internal
	}
	s, detailsErr := status.New(code, errorText(e)).WithDetails(info,
		&errdetails.RetryInfo{RetryDelay: durationpb.New(e.RetryAfter)})
	if detailsErr != nil {
		return status.Error(codes.Internal, detailsErr.Error())
	}
	return s.Err()
}

// failureOf converts an error to an api.Failure message, which reports a failed batch without ending the gRPC stream.
func failureOf(err error) *api.Failure {
	var e *holdfast.Error
	if !errors.As(err, &e) {
		e = &holdfast.Error{Kind: holdfast.Internal, Err: err}
	}
	return &api.Failure{
		Kind:         uint32(e.Kind),
		Message:      errorText(e),
		Field:        e.Field,
		Shard:        uint32(e.Shard),
		Leader:       e.Leader,
		RetryAfterMs: millis(e.RetryAfter),
	}
}

// errorText returns the error's text without e.Kind and e.Field, which are sent separately.
func errorText(e *holdfast.Error) string {
	text := e.Message
	if e.Op != "" {
		text = e.Op + ": " + text
	}
	if e.Err != nil {
		text += ": " + e.Err.Error()
	}
	return text
}

// millis converts d to milliseconds. It rounds up, so that a client never retries too early.
func millis(d time.Duration) uint32 {
	return uint32(max((d+time.Millisecond-1)/time.Millisecond, 0))
}
