package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Exit codes. Scripts rely on them: never change their meaning.
const (
	exitOK          = 0
	exitFailure     = 1
	exitUsage       = 2
	exitUnhealthy   = 3
	exitNotFound    = 4
	exitConflict    = 5
	exitUnavailable = 6
	exitDenied      = 7
	exitInterrupted = 130 // what shells return for SIGINT
)

func exitCodesTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "exit-codes",
		Short: "Explain the exit codes",
		Long: `Exit codes, the same for every command:

    0  success
    1  another error; see the message
    2  wrong flag, argument or field of a file; nothing was changed
    3  the command worked, but found a problem, or "event plan" found changes
    4  there is no such event, hold, order, payment, effect, webhook or node
    5  refused: sold out, held by another buyer, expired, or in the wrong state; nothing was changed
    6  unavailable: no leader, no quorum or overload; or the outcome is unknown, and the message has the id to repeat with
    7  denied: the hold or seat is not for this buyer
  130  interrupted

With -o json an error is one document on stderr: {"error": {"code": …, "message": …, "retryable": …}}.`,
	}
}

// exitCodeByOutcome maps the reason why the cluster refused a command to an exit code. Reasons that are not listed get
// exitConflict.
var exitCodeByOutcome = map[holdfast.Outcome]int{
	holdfast.DedupTableFull:   exitUnavailable,
	holdfast.EventUnknown:     exitNotFound,
	holdfast.HoldUnknown:      exitNotFound,
	holdfast.PaymentUnknown:   exitNotFound,
	holdfast.OrderUnknown:     exitNotFound,
	holdfast.EffectNotFound:   exitNotFound,
	holdfast.ScanNotFound:     exitNotFound,
	holdfast.PaymentsPaused:   exitUnavailable,
	holdfast.SelectionInvalid: exitUsage,
	holdfast.HoldNotYours:     exitDenied,
	holdfast.SeatRestricted:   exitDenied,
	holdfast.CodeRequired:     exitDenied,
	holdfast.CodeInvalid:      exitDenied,
	holdfast.CodeUsedUp:       exitDenied,
}

var exitCodeByKind = map[holdfast.Kind]int{
	holdfast.Invalid:     exitUsage,
	holdfast.NotFound:    exitNotFound,
	holdfast.Denied:      exitDenied,
	holdfast.NotLeader:   exitUnavailable,
	holdfast.Unavailable: exitUnavailable,
	holdfast.Overloaded:  exitUnavailable,
	holdfast.Unknown:     exitUnavailable,
	holdfast.Halted:      exitUnavailable,
	holdfast.Compacted:   exitFailure,
	holdfast.Internal:    exitFailure,
}

// exitCode maps an error to its exit code.
func exitCode(err error) int {
	var (
		usageErr *console.UsageError
		checkErr *console.CheckFailed
		refusal  *holdfast.Refusal
		failure  *holdfast.Error
	)
	switch {
	case err == nil:
		return exitOK
	case errors.As(err, &usageErr):
		return exitUsage
	case errors.As(err, &checkErr):
		return exitUnhealthy
	case errors.As(err, &refusal):
		if code, ok := exitCodeByOutcome[refusal.Outcome]; ok {
			return code
		}
		return exitConflict
	case errors.Is(err, context.Canceled) && !errors.Is(err, holdfast.Unknown):
		return exitInterrupted
	case errors.As(err, &failure):
		if code, ok := exitCodeByKind[failure.Kind]; ok {
			return code
		}
	}
	// All other errors, including kinds that were added in a newer server version, are general failures.
	return exitFailure
}

// errorOutput is the form in which errors are printed as JSON.
type errorOutput struct {
	Code           string           `json:"code"`
	Message        string           `json:"message"`
	Hint           string           `json:"hint,omitempty"`
	Retryable      bool             `json:"retryable"`
	Field          string           `json:"field,omitempty"`
	Shard          holdfast.ShardID `json:"shard,omitempty"`
	Leader         string           `json:"leader,omitempty"`
	Command        string           `json:"command,omitempty"`
	Hold           string           `json:"hold,omitempty"`
	Unavailable    []organizer.Seat `json:"unavailable_seats,omitempty"` // requested seats that are already taken
	Alternatives   []organizer.Seat `json:"alternatives,omitempty"`      // available seats near the requested ones
	RemainingLimit int              `json:"remaining_limit,omitempty"`
	RetryAfter     int64            `json:"retry_after_ms,omitempty"`
	RequestID      string           `json:"request_id,omitempty"` // if the site's HTTP API has answered
}

// describeError returns the error's code, message and a hint about what to do next.
func (a *app) describeError(err error) errorOutput {
	var (
		usageErr *console.UsageError
		checkErr *console.CheckFailed
		refusal  *holdfast.Refusal
		failure  *holdfast.Error
	)
	e := errorOutput{Code: "failure", Message: err.Error()}
	if ofSite, ok := errors.AsType[*organizer.Error](err); ok {
		e.RequestID = ofSite.RequestID
	}
	switch {
	case errors.As(err, &usageErr):
		e.Code = "usage"
		e.Hint = usageErr.Command + " --help"
	case errors.As(err, &checkErr):
		e.Code = "check_failed"
	case errors.As(err, &refusal):
		e.Code = refusal.Outcome.String()
		e.Command = refusal.Command.String()
		e.Unavailable = labelled(refusal.Unavailable, err)
		e.Alternatives = labelled(refusal.Alternatives, err)
		e.RemainingLimit = refusal.RemainingLimit
		e.Field = refusal.Field
		e.RetryAfter = refusal.RetryAfter.Milliseconds()
		e.Retryable = refusal.RetryAfter > 0 || retryableOutcomes[refusal.Outcome]
		if refusal.Outcome == holdfast.ConfirmationRequired {
			e.Hint = "repeat the command with --yes"
		}
		if !refusal.Hold.IsZero() {
			e.Hold = refusal.Hold.String()
		}
	case exitCode(err) == exitInterrupted:
		e.Code = "interrupted"
		e.Message = "interrupted"
	case errors.As(err, &failure):
		e.Code = failure.Kind.String()
		if failure.Subcode == holdfast.SubcodeTicketRefunded {
			e.Code = failure.Subcode
		}
		e.Field = failure.Field
		e.Shard = failure.Shard
		e.Leader = failure.Leader
		e.RetryAfter = failure.RetryAfter.Milliseconds()
		switch failure.Kind {
		case holdfast.Unknown:
			if failure.Command == (holdfast.CommandID{}) {
				e.Hint = "it may have been executed: look before you repeat it"
				break
			}
			e.Command = failure.Command.String()
			e.Hint = "it may have been executed: repeat it only with --command-id " + e.Command
		case holdfast.NotLeader, holdfast.Unavailable, holdfast.Overloaded, holdfast.Halted:
			e.Retryable = true
			e.Hint = `nothing was changed; "holdfast cluster status" shows which nodes are reachable`
			if failure.Op == "join" || failure.Subcode == holdfast.SubcodeTLS {
				e.Hint = "" // that command would fail in the same way
			}
		}
	}
	return e
}

// labelled returns seats with the names that an error has for them.
func labelled(seats []holdfast.SeatIndex, err error) (all []organizer.Seat) {
	var labels map[holdfast.SeatIndex]string
	if named, ok := errors.AsType[*organizer.SeatsError](err); ok {
		labels = named.Labels
	}
	for _, seat := range seats {
		all = append(all, organizer.Seat{Index: seat, Label: labels[seat]})
	}
	return all
}

// retryableOutcomes are the refusals after which the same request may succeed later.
var retryableOutcomes = map[holdfast.Outcome]bool{
	holdfast.DedupTableFull: true, holdfast.EventPaused: true, holdfast.EventNotOpen: true,
	holdfast.SeatHeld: true, holdfast.SeatInPayment: true, holdfast.NotEnough: true, holdfast.PaymentsPaused: true,
}

// reportError prints the error that ends a command. A server that logs JSON makes it the last line of its log.
func (a *app) reportError(cmd *cobra.Command, err error) {
	if format := cmd.Flags().Lookup("log-format"); format == nil || format.Value.String() != "json" {
		a.printError(err)
		return
	}
	e := a.describeError(err)
	slog.New(slog.NewJSONHandler(a.Err, nil)).Error("exiting", "error", e.Message, "code", e.Code, "hint", e.Hint)
}

// printError prints an error on stderr: as text, or as one JSON document.
func (a *app) printError(err error) {
	e := a.describeError(err)
	if a.Format == console.FormatJSON {
		_ = console.PrintJSON(a.Err, map[string]errorOutput{"error": e}) // nothing can be done when stderr cannot be written
		return
	}
	fmt.Fprintf(a.Err, "holdfast: %s\n", e.Message)
	if len(e.Unavailable) > 0 {
		fmt.Fprintf(a.Err, "  unavailable:  %s\n", console.SeatList(e.Unavailable))
	}
	if len(e.Alternatives) > 0 {
		fmt.Fprintf(a.Err, "  alternatives: %s\n", console.SeatList(e.Alternatives))
	}
	if e.Hold != "" {
		fmt.Fprintf(a.Err, "  concerns: %s\n", e.Hold)
	}
	if e.RetryAfter > 0 {
		fmt.Fprintf(a.Err, "  retry in %v\n", time.Duration(e.RetryAfter)*time.Millisecond)
	}
	if e.Hint != "" {
		fmt.Fprintf(a.Err, "  %s\n", e.Hint)
	}
}
