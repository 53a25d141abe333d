package queue

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/drandtest"
)

func TestATokenHoldsTheProofOfTheLargestBatch(t *testing.T) {
	if 1<<proofHashesMax < batchSizeMax {
		t.Errorf("%d hashes cannot prove an entry among %d", proofHashesMax, batchSizeMax)
	}
	token, signer, keys := someToken(t)
	token.Proof = slices.Repeat([][32]byte{{7}}, proofHashesMax)
	got, err := ParseToken(token.Issue(keys, signer, noon), keys, token.Event)
	if err != nil || !slices.Equal(got.Proof, token.Proof) {
		t.Errorf("the longest proof comes back with %d hashes: %v", len(got.Proof), err)
	}
	token.Proof = append(token.Proof, [32]byte{8})
	payload := token.appendPayload(nil)
	if got.decodePayload(payload) || got.decodePayload(payload[:payloadBytesMax]) {
		t.Error("a payload with one more hash is accepted")
	}
}

// startPadded starts a server that answers as handler does, but with spaces in front, up to a size.
func startPadded(t *testing.T, size int, handler http.HandlerFunc) string {
	return startRelay(t, func(w http.ResponseWriter, r *http.Request) {
		answer := httptest.NewRecorder()
		handler(answer, r)
		fmt.Fprintf(w, "%*s", size, strings.TrimSpace(answer.Body.String()))
	})
}

func TestALongAnswerOfTheCaptchaProviderAdmitsNoVisitor(t *testing.T) {
	accept := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"success":true}`) }
	for size, want := range map[int]error{captchaBytesMax: nil, captchaBytesMax + 1: ErrChallengeUnavailable} {
		captcha := Captcha{VerifyURL: startPadded(t, size, accept)}
		if ok, err := captcha.verify(t.Context(), "solved", "192.0.2.1"); !errors.Is(err, want) || ok != (want == nil) {
			t.Errorf("%d bytes: %v, %v; want %v", size, ok, err, want)
		}
	}
}

func TestALongAnswerOfARelayIsNoRound(t *testing.T) {
	if _, err := fetchAtAge(t, time.Hour, startPadded(t, roundBytesMax, drandtest.Relay)); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	log, err := fetchAtAge(t, time.Hour, startPadded(t, roundBytesMax+1, drandtest.Relay))
	if err == nil || !strings.Contains(log, "not a round") {
		t.Errorf("beyond the limit: %v, with the log %q", err, log)
	}
}

func TestTheEstimatedWaitEndsAtADay(t *testing.T) {
	d := StatusDocument{Seed: "00", Joined: 100_000, TurnsPerSecondMin: 1, TurnsPerSecondMax: 2}
	for _, wait := range []time.Duration{waitMax - time.Second, waitMax, waitMax + time.Second} {
		got := d.Outlook(holdfast.QueuePosition(wait.Seconds() - 1))
		if got.WaitMin != wait/2 || got.WaitMax != min(wait, waitMax) {
			t.Errorf("a wait of %v to %v is shown as %v to %v", wait/2, wait, got.WaitMin, got.WaitMax)
		}
	}
}
