package codecheck

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file handles access codes, which admit visitors to a restricted sale phase such as a presale. A visitor enters
// the code once, and the browser keeps it in a cookie. The frontend passes the code to the shard with each request for
// seats, and the shard counts how often it has been used.

// cookieCode is the name prefix of the cookie that stores a visitor's access code. The event id is appended to it.
const cookieCode = "hf_code_"

// codeCharsMax is the maximum length of an entered access code.
const codeCharsMax = 128

// CodeCookie returns the name of the cookie with the visitor's access code for an event.
func CodeCookie(event holdfast.EventID) string {
	return cookieCode + strconv.FormatUint(uint64(event), 10)
}

// Audience returns who may buy in the event's current or next phase.
func Audience(event *eventcache.Event) eventspec.Audience {
	if p := event.Phase(); p != nil {
		return p.Audience
	}
	return eventspec.ForEveryone
}

// StoredCode returns the event's access code from the cookie, or "" if there is none or no code is currently required.
func StoredCode(r *server.Request) string {
	if Audience(r.Event) != eventspec.ForCodes {
		return ""
	}
	return r.CookieValue(CodeCookie(r.Event.FirstDate()))
}

// AccessCode returns the hash by which a shard checks that the visitor may buy in a restricted sale phase. If code is
// not empty, the hash is derived from it. Otherwise, in a phase for invited email addresses, it is derived from the
// visitor's verified address. If the visitor has neither, the result is zero. In a phase for attendees, see attendeeCode.
func (c *Checker) AccessCode(r *server.Request, code string) (holdfast.AccessCode, error) {
	switch phase := r.Event.Phase(); {
	case phase != nil && phase.Audience == eventspec.ForAttendees:
		return c.attendeeCode(r, phase)
	case code != "":
		return eventspec.AccessCodeOf(code), nil
	case phase != nil && phase.Audience == eventspec.ForAddresses:
		if address, ok := c.signIn.VerifiedAddress(r); ok {
			return address.AccessCode(), nil
		}
	}
	return holdfast.AccessCode{}, nil
}

// WrongCode reports whether err means that the visitor entered an invalid access code.
func WrongCode(err error) bool { return errors.Is(err, holdfast.CodeInvalid) }

// CheckAudience refuses visitors who may not buy in the current phase of the sale. code is the access code that the
// visitor has entered; if it is empty, the code in their cookie is used.
func (c *Checker) CheckAudience(r *server.Request, code string) error {
	refused := func(o holdfast.Outcome) error { return &holdfast.Refusal{Op: "check code", Outcome: o} }
	phase := r.Event.Phase()
	if phase == nil || phase.Audience == eventspec.ForEveryone {
		return nil
	}
	if len(code) > codeCharsMax {
		return apierror.Invalid("code", "%d characters, at most %d", len(code), codeCharsMax)
	}
	// A cookie can be forged, so an access code from a cookie is checked and rate-limited like one that the visitor
	// types.
	code = cmp.Or(code, StoredCode(r))
	proof, err := c.AccessCode(r, code)
	switch {
	case err != nil, proof == eventspec.AttendeeCode:
		return err
	case proof == holdfast.AccessCode{}:
		return refused(holdfast.CodeRequired)
	case phase.Audience == eventspec.ForAddresses:
		index := slices.IndexFunc(r.Event.Spec().Phases, func(p eventspec.Phase) bool { return p.Name == phase.Name })
		// The answer may be stale; the shard checks the address again for each hold.
		request := query.InvitedRequest{Phase: uint8(index), Address: proof}
		invited, err := conn.Ask(r.Context(), c.client, r.Event.Ref, query.Invited, request, conn.AllowStale())
		if invited || err != nil {
			return err
		}
		return refused(holdfast.CodeInvalid)
	}
	return c.UseCode(r, code, WrongCode, func() error {
		found, err := c.client.CheckCode(r.Context(), r.Event.Ref, proof)
		switch {
		case errors.Is(err, holdfast.NotFound):
			return refused(holdfast.CodeInvalid)
		case err == nil && found.Outcome != holdfast.OK:
			return refused(found.Outcome)
		case err == nil:
			c.ValidCodes.Grant(r.Address, proof)
		}
		return err
	})
}

// SetCodeCookie stores a correct code in the browser.
func (c *Checker) SetCodeCookie(r *server.Request, code string) {
	if code != "" {
		r.SetCookie(CodeCookie(r.Event.FirstDate()), strings.TrimSpace(code), server.VisitorLife)
	}
}

// NeedsCode reports whether the visitor must enter an access code before they can buy or join the waiting room.
func NeedsCode(p *server.PageRequest) bool {
	return Audience(p.Event) == eventspec.ForCodes && StoredCode(p.Request) == ""
}
