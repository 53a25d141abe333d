// Package apierror defines errors that carry their own HTTP status and error code. For all other errors, such as
// commands that the cluster refused, package server chooses the status and code.
package apierror

import (
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Error is an error response of the HTTP API.
type Error struct {
	Status int
	Code   string // machine-readable, such as token_expired
	// Subcode tells apart errors that have the same Code but different texts for buyers: see package errortext.
	Subcode    string
	Message    string // what happened, what it means for the seats and the money, what to do next
	Field      string // the invalid field of the request; may be empty
	RetryAfter time.Duration
}

// New returns an Error with the given HTTP status, error code and message.
func New(status int, code, message string) *Error {
	return &Error{Status: status, Code: code, Message: message}
}

// WithSubcode returns a copy of e with the given Subcode.
func (e *Error) WithSubcode(subcode string) *Error {
	specific := *e
	specific.Subcode = subcode
	return &specific
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Invalid returns the error for an invalid field of a request.
func Invalid(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Field: field, Message: fmt.Sprintf(format, args...)}
}

// InvalidInput is Invalid for a mistake that a buyer can make in a form. The subcode selects the text for the buyer.
func InvalidInput(field, subcode, message string) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Subcode: subcode, Field: field, Message: message}
}

// NotFound returns the error for something that does not exist. The argument names the resource, such as "event".
func NotFound(what string) error {
	return &holdfast.Error{Kind: holdfast.NotFound, Message: "there is no such " + what}
}

// Draining is the error code of a frontend that is stopping. The client should send the request to another frontend.
const Draining = "draining"
