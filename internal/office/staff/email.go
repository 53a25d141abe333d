package staff

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// EmailRequest asks for a sign-in code by email.
type EmailRequest struct {
	Email string `json:"email"`
}

// EmailResponse holds an opaque sign-in state, which the client must send back with the emailed code.
type EmailResponse struct {
	State string `json:"state"` // to send back with the code
}

var errOnlyProvider = apierror.New(http.StatusNotFound, "login_unavailable",
	"this site has no email server, and signs you in with a browser: leave out --email")

// BeginEmail emails a code if the address belongs to staff of an organization, or is invited. Other addresses get no
// email, but the response is the same.
func (s *Service) BeginEmail(ctx context.Context, req *EmailRequest) (EmailResponse, error) {
	switch {
	case s.Email == nil && s.Provider != nil:
		return EmailResponse{}, errOnlyProvider
	case s.Email == nil:
		return EmailResponse{}, errNotConfigured
	}
	mail, err := email.Parse(req.Email)
	if err != nil {
		return EmailResponse{}, err
	}
	roles, err := conn.AskDirectory(ctx, s.Client, query.Users, query.UsersRequest{Email: mail.String()})
	if err != nil {
		return EmailResponse{}, err
	}
	code := rand.Text()[:10] // 10 base32 characters are 50 bits, too many to guess before the code expires
	code = code[:5] + "-" + code[5:]
	known, err := s.mayEnter(ctx, mail.String(), len(roles))
	if err != nil {
		return EmailResponse{}, err
	}
	if known {
		if code, err = s.Email(ctx, mail, code); err != nil {
			return EmailResponse{}, &apierror.Error{
				Status:  http.StatusServiceUnavailable,
				Code:    "email_unavailable",
				Message: "the email could not be sent; try again",
				Field:   "email",
			}
		}
	}
	state, err := s.sign(hashdomain.StaffCode, codeLifetime, s.beginSignIn(mail), plainCode(code))
	return EmailResponse{State: state}, err
}

// CodeRequest completes a sign-in with the emailed code.
type CodeRequest struct {
	State string `json:"state"`
	Code  string `json:"code"`
}

// DecodedState identifies the sign-in. State does not, because base64 has many spellings of the same bytes.
func (req *CodeRequest) DecodedState() string {
	raw, _ := base64.RawURLEncoding.DecodeString(req.State) // FinishEmail refuses a malformed state
	return string(raw)
}

// ErrWrongCode is the error of FinishEmail for a wrong code, and for a state that is forged or has expired.
var ErrWrongCode = apierror.New(http.StatusForbidden, "code_wrong",
	"this code is invalid or has expired; check it, or ask for a new one")

// FinishEmail verifies an emailed code and returns a session.
func (s *Service) FinishEmail(ctx context.Context, req *CodeRequest) (Session, error) {
	state, ok := s.verify(hashdomain.StaffCode, req.State, plainCode(req.Code))
	if !ok {
		return Session{}, ErrWrongCode
	}
	return s.finishSignIn(ctx, state)
}

// plainCode returns what matters of an emailed code. The MAC of the sign-in state covers it, so the state verifies only
// with the right code. A plain hash of the code in the state could be brute-forced offline.
func plainCode(code string) []byte {
	return []byte(strings.ToUpper(strings.ReplaceAll(strings.TrimSpace(code), "-", "")))
}
