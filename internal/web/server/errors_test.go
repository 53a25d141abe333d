package server

import (
	"context"
	"fmt"
	"net/http"
	"testing"
)

// A call to the payment provider, or the wait for its permit, ends with the request's own deadline.
func TestARequestWhoseTimeRanOutCanBeRepeated(t *testing.T) {
	status, body := HTTPError(fmt.Errorf("fetch: %w", context.DeadlineExceeded))
	if status != http.StatusServiceUnavailable || body.Code != "outcome_unknown" || body.RetryAfterMs == 0 {
		t.Errorf("status %d, %+v; want status = %v, body.Code = %q, body.RetryAfterMs != 0",
			status, body, http.StatusServiceUnavailable, "outcome_unknown")
	}
}
