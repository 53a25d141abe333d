package staff

import (
	"context"
	"crypto/rand"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// MailRequest asks for a sign-in code by mail.
type MailRequest struct {
	Mail string `json:"mail"`
}

// MailResponse holds an opaque sign-in state, which the client must send back with the mailed code.
type MailResponse struct {
	State string `json:"state"` // to send back with the code
}

var errOnlyProvider = apierror.New(http.StatusNotFound, "login_unavailable",
	"this site has no mail server, and signs you in with a browser: leave out --mail")

// BeginMail mails a code if the address belongs to staff of an organization, or is invited. Other addresses get no
// mail, but the response is the same.
func (s *Service) BeginMail(ctx context.Context, req *MailRequest) (MailResponse, error) {
	switch {
	case s.Mail == nil && s.Provider != nil:
		return MailResponse{}, errOnlyProvider
	case s.Mail == nil:
		return MailResponse{}, errNotConfigured
	}
	mail, err := email.Parse(req.Mail)
	if err != nil {
		return MailResponse{}, err
	}
	roles, err := conn.AskDirectory(ctx, s.Client, query.Users, query.UsersRequest{Mail: mail.String()})
	if err != nil {
		return MailResponse{}, err
	}
	code := rand.Text()[:10] // 10 base32 characters are 50 bits, too many to guess before the code expires
	code = code[:5] + "-" + code[5:]
	known, err := s.mayEnter(ctx, mail.String(), len(roles))
	if err != nil {
		return MailResponse{}, err
	}
	if known {
		if err := s.Mail(ctx, mail, code); err != nil {
			return MailResponse{}, &apierror.Error{
				Status:  http.StatusServiceUnavailable,
				Code:    "mail_unavailable",
				Message: "the mail could not be sent; try again",
				Field:   "mail",
			}
		}
	}
	state, err := s.sign(purposeOf(code), codeLifetime, s.beginSignIn(mail))
	return MailResponse{State: state}, err
}

// CodeRequest completes a sign-in with the mailed code.
type CodeRequest struct {
	State string `json:"state"`
	Code  string `json:"code"`
}

var errCode = apierror.New(http.StatusForbidden, "code_wrong",
	"this code is wrong or too old; check it, or ask for a new one")

// FinishMail verifies a mailed code and returns a session.
func (s *Service) FinishMail(ctx context.Context, req *CodeRequest) (Session, error) {
	state, ok := s.verify(purposeOf(req.Code), req.State)
	if !ok {
		return Session{}, errCode
	}
	return s.finishSignIn(ctx, state)
}

// purposeOf returns the label under which the sign-in state is signed. The label includes the mailed code, so the
// signature verifies only with the right code. A plain hash of the code in the state could be brute-forced offline.
func purposeOf(code string) string {
	return purposeCode + " " + strings.ToUpper(strings.ReplaceAll(strings.TrimSpace(code), "-", ""))
}
