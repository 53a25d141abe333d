package signin

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/holdfast-db/holdfast/internal/process/dependency"
)

// This file reports the failures of the OIDC provider.

// tokenPart is the end of a sign-in, which fails with a wrong client secret although the provider is up.
var tokenPart = dependency.Part{Name: dependency.OIDC, ID: "token"}

// WatchProvider probes the OIDC provider until ctx ends. Sign-ins alone would not show an outage: browsers are sent to the
// provider, and never return.
func (s *Service) WatchProvider(ctx context.Context) {
	if !s.HasProvider() {
		return
	}
	s.cfg.Dependencies.Watch(ctx, dependency.OIDC, dependency.Regularly, func(ctx context.Context) error {
		_, err := oidc.NewProvider(ctx, s.cfg.OIDC.Issuer)
		return discoveryFailure(err)
	})
}

// discoveryFailure shortens an error for the log, because it can have a whole error page.
func discoveryFailure(err error) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	return fmt.Errorf("discovery: %.300v", err)
}

// ExchangeFailure returns an error of the token endpoint without its body, which may quote the request. It returns nil if a
// visitor's wrong code can be the cause.
func ExchangeFailure(err error) error {
	answer, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return err
	}
	status := answer.Response.StatusCode
	refusesShop := answer.ErrorCode == "invalid_client" || answer.ErrorCode == "unauthorized_client"
	if !refusesShop && status < http.StatusInternalServerError && status != http.StatusTooManyRequests {
		return nil
	}
	return fmt.Errorf("the token endpoint answers with status %d and the code %.60q", status, answer.ErrorCode)
}
