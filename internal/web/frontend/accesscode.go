package frontend

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// This file handles access codes, which admit visitors to a restricted sale phase such as a presale. A visitor enters
// the code once, and the browser keeps it in a cookie. The frontend passes the code to the shard with each request for
// seats, and the shard counts how often it has been used.

// cookieCode is the name prefix of the cookie that stores a visitor's access code. The event id is appended to it.
const cookieCode = "hf_code_"

// codeCharsMax is the maximum length of an entered access code.
const codeCharsMax = 128

func codeCookie(event holdfast.EventID) string {
	return cookieCode + strconv.FormatUint(uint64(event), 10)
}

// audience returns who may buy in the event's current or next phase.
func audience(event *eventcache.Event) eventspec.Audience {
	if p := event.Phase(); p != nil {
		return p.Audience
	}
	return eventspec.ForEveryone
}

// storedCode returns the event's access code from the cookie, or "" if there is none or no code is currently required.
func storedCode(r *request) string {
	if audience(r.event) != eventspec.ForCodes {
		return ""
	}
	return r.cookie(codeCookie(r.event.Ref.ID))
}

// accessCode returns the hash by which a shard checks that the visitor may buy in a restricted sale phase. If code is
// not empty, the hash is derived from it. Otherwise, in a phase for invited email addresses, it is derived from the
// visitor's verified address. If the visitor has neither, the result is zero.
func (s *Server) accessCode(r *request, code string) holdfast.AccessCode {
	if code != "" {
		return eventspec.AccessCodeOf(code)
	}
	if audience(r.event) == eventspec.ForAddresses {
		if address, ok := s.decryptAddress(r.visitor.account, r.cookie(cookieMail)); ok {
			return eventspec.AddressCodeOf(address)
		}
	}
	return holdfast.AccessCode{}
}

// wrongCode reports whether err means that the visitor entered an invalid access code.
func wrongCode(err error) bool { return errors.Is(err, holdfast.CodeInvalid) }

// checkAudience refuses visitors who may not buy in the current phase of the sale. code is the access code that the
// visitor has entered; if it is empty, the code in their cookie is used.
func (s *Server) checkAudience(r *request, code string) error {
	refused := func(o holdfast.Outcome) error { return &holdfast.Refusal{Op: "check code", Outcome: o} }
	phase := r.event.Phase()
	if phase == nil || phase.Audience == eventspec.ForEveryone {
		return nil
	}
	if len(code) > codeCharsMax {
		return apierror.Invalid("code", "%d characters, at most %d", len(code), codeCharsMax)
	}
	// A cookie can be forged, so an access code from a cookie is checked and rate-limited like one that the visitor
	// types.
	code = cmp.Or(code, storedCode(r))
	proof := s.accessCode(r, code)
	switch {
	case proof == holdfast.AccessCode{}:
		return refused(holdfast.CodeRequired)
	case phase.Audience == eventspec.ForAddresses:
		index := slices.IndexFunc(r.event.Spec().Phases, func(p eventspec.Phase) bool { return p.Name == phase.Name })
		// The answer may be stale; the shard checks the address again for each hold.
		request := query.InvitedRequest{Phase: uint8(index), Address: proof}
		invited, err := conn.Ask(r.Context(), s.cfg.Client, r.event.Ref, query.Invited, request, conn.AllowStale())
		if invited || err != nil {
			return err
		}
		return refused(holdfast.CodeInvalid)
	}
	return s.useCode(r, code, wrongCode, func() error {
		found, err := s.cfg.Client.CheckCode(r.Context(), r.event.Ref, proof)
		switch {
		case errors.Is(err, holdfast.NotFound):
			return refused(holdfast.CodeInvalid)
		case err == nil && found.Outcome != holdfast.OK:
			return refused(found.Outcome)
		case err == nil:
			s.creditOnce(s.wrongCodes, r.address, proof)
		}
		return err
	})
}

// setCodeCookie stores a correct code in the browser.
func (s *Server) setCodeCookie(r *request, code string) {
	if code != "" {
		s.setCookie(r.w, codeCookie(r.event.Ref.ID), strings.TrimSpace(code), visitorLife)
	}
}

// needsCode reports whether the visitor must enter an access code before they can buy or join the waiting room.
func (p *pageRequest) needsCode() bool {
	return audience(p.event) == eventspec.ForCodes && storedCode(p.request) == ""
}

// phaseResponse is a phase of the sale, which opens and closes by itself.
type phaseResponse struct {
	Name     string `json:"name"`
	OpensMs  int64  `json:"opens_ms"`
	ClosesMs int64  `json:"closes_ms,omitempty"` // absent if the phase has no end
	Open     bool   `json:"open"`
	// Who may buy: codes are access codes, invited are mail addresses.
	Audience    string `json:"audience" jsonschema_extras:"enumOf=Audience"`
	WaitingRoom bool   `json:"waiting_room"`
}

// audienceNames maps each audience (who may buy during a sale phase) to its name in the HTTP API.
var audienceNames = map[eventspec.Audience]string{
	eventspec.ForEveryone:  "everyone",
	eventspec.ForCodes:     "codes",
	eventspec.ForAddresses: "invited",
}

func newPhaseResponses(spec *eventspec.Spec, now time.Time) (phases []phaseResponse) {
	current := spec.PhaseAt(now.UnixMilli())
	for i := range spec.Phases {
		p := &spec.Phases[i]
		phases = append(
			phases,
			phaseResponse{
				Name:        p.Name,
				OpensMs:     p.Opens.UnixMs,
				ClosesMs:    spec.PhaseEndMs(i),
				Open:        i == current && p.Opens.UnixMs <= now.UnixMilli(),
				Audience:    audienceNames[p.Audience],
				WaitingRoom: p.WaitingRoom,
			},
		)
	}
	return phases
}
