package queue

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"math/bits"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/mac"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// Challenger issues and checks the challenges that visitors must pass to join one event's queue. Challenges make it
// expensive to join many times.
//
// A proof of work is tied to one event and one visitor's QueueKey, and expires after a few minutes. It therefore cannot
// be shared or prepared long in advance. A browser without JavaScript cannot compute the proof, so it gets a wait token
// instead, which lets it join after a delay.
type Challenger struct {
	Event   holdfast.EventID
	MACKeys func() mac.Keys // returns this event's MAC keys
	Captcha *Captcha        // nil means not configured
}

// Challenge is what a visitor has to do before joining.
type Challenge struct {
	Kind string `json:"kind"` // none, work, captcha
	// Value and Bits define the proof of work. The visitor must find a number n, written in decimal, such that
	// SHA-256(Value + ":" + n) begins with Bits zero bits.
	Value     string `json:"value,omitempty"`
	ZeroBits  int    `json:"bits,omitempty"`
	ExpiresMs int64  `json:"expires_ms,omitempty"`
	// WaitToken is a wait token that can replace the proof of work once DelayMs has passed.
	WaitToken string `json:"delay,omitempty"`
	DelayMs   int64  `json:"delay_ms,omitempty"`
	SiteKey   string `json:"site_key,omitempty"`
	ScriptURL string `json:"script,omitempty"`
}

// ChallengeAnswer is what the visitor sends to join: Work for a proof of work, Captcha for a captcha, Delay for a
// wait token.
type ChallengeAnswer struct {
	Challenge string `json:"challenge"` // echoes Challenge.Value
	Nonce     string `json:"work"`
	Captcha   string `json:"captcha"`
	WaitToken string `json:"delay"`
}

// Errors returned by Challenger.Check. Each means that the visitor has not joined the queue.
var (
	// ErrChallengeUnavailable means that the captcha could not be checked: the provider did not answer, or rejected the
	// frontend's request, for example because of a wrong secret.
	ErrChallengeUnavailable = &apierror.Error{Status: http.StatusServiceUnavailable, Code: "challenge_unavailable", Field: "challenge", RetryAfter: 2 * time.Second,
		Message: "the challenge cannot be checked right now; you are not in the queue yet: try again"}
	errChallengeRequired = &apierror.Error{Status: http.StatusForbidden, Code: "challenge_required", Field: "challenge",
		Message: "this event requires a challenge before joining; you are not in the queue yet: fetch the challenge, answer it, and join again"}
	errChallengeFailed = &apierror.Error{Status: http.StatusForbidden, Code: "challenge_failed", Field: "challenge",
		Message: "the answer to the challenge is wrong or expired; you are not in the queue yet: fetch a new challenge"}
)

const (
	// Time is divided into epochs of length challengeEpoch. A challenge is valid in the epoch in which it was issued,
	// and in the next one.
	challengeEpoch = 2 * time.Minute
	// A visitor may wait instead of doing the proof of work: delayPerBit for each bit of difficulty above
	// delayFreeBits. That is several times longer than the work takes on a phone, so waiting is never a shortcut.
	delayPerBit   = 3 * time.Second
	delayBaseBits = 12
	delayMin      = 10 * time.Second
	// waitTokenLifetime is how long a wait token is valid after its delay.
	waitTokenLifetime = 10 * time.Minute
)

// ChallengeNames maps each kind of challenge to its name in the HTTP API.
var ChallengeNames = map[command.Challenge]string{command.ChallengeNone: "none", command.ChallengeWork: "work", command.ChallengeCaptcha: "captcha"}

// Issue returns the challenge that the visitor with the given queue key must pass to join.
func (c *Challenger) Issue(rules *command.QueueRules, key holdfast.QueueKey, now time.Time) Challenge {
	out := Challenge{Kind: ChallengeNames[rules.Challenge]}
	if rules.Challenge == command.ChallengeNone {
		return out
	}
	out.ExpiresMs = (epochAt(now) + 2) * challengeEpoch.Milliseconds()
	switch {
	case rules.Challenge == command.ChallengeWork:
		out.Value, out.ZeroBits = c.workValue(key, epochAt(now)), int(rules.WorkBits)
		delay := delayFor(int(rules.WorkBits))
		out.WaitToken, out.DelayMs = c.waitToken(key, now.Add(delay)), delay.Milliseconds()
	case c.Captcha != nil:
		// Unlike a proof of work, a captcha comes without a wait token: bots would use it to bypass the captcha.
		out.SiteKey, out.ScriptURL = c.Captcha.SiteKey, c.Captcha.ScriptURL
	}
	return out
}

// Check returns nil if the visitor with this key may join. address is the visitor's network address, for the captcha
// provider.
func (c *Challenger) Check(ctx context.Context, rules *command.QueueRules, key holdfast.QueueKey, a *ChallengeAnswer, address string, now time.Time) error {
	switch {
	case rules.Challenge == command.ChallengeNone:
		return nil
	case a.WaitToken != "" && rules.Challenge == command.ChallengeWork:
		left, ok := c.CheckWaitToken(key, a.WaitToken, now)
		if !ok {
			return errChallengeFailed
		}
		if left > 0 {
			return &apierror.Error{Status: http.StatusTooManyRequests, Code: "challenge_wait", Message: "the delay is not over; you are not in the queue yet", Field: "delay", RetryAfter: left}
		}
		return nil
	case rules.Challenge == command.ChallengeWork:
		if a.Challenge == "" {
			return errChallengeRequired
		}
		if !c.checkWork(key, a.Challenge, a.Nonce, int(rules.WorkBits), now) {
			return errChallengeFailed
		}
		return nil
	case c.Captcha == nil:
		return ErrChallengeUnavailable
	case a.Captcha == "":
		return errChallengeRequired
	}
	ok, err := c.Captcha.verify(ctx, a.Captcha, address)
	if err == nil && !ok {
		return errChallengeFailed
	}
	return err
}

func epochAt(now time.Time) int64 { return now.Unix() / int64(challengeEpoch/time.Second) }

// workValue returns the challenge text for a proof of work. It is a MAC of the queue key and the epoch, so it cannot be
// predicted or reused by another visitor.
func (c *Challenger) workValue(key holdfast.QueueKey, epoch int64) string {
	return hex.EncodeToString(c.MACKeys().Append(nil, c.workMACInput(key, epoch)))
}

func (c *Challenger) workMACInput(key holdfast.QueueKey, epoch int64) []byte {
	msg := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint32([]byte("work"), uint32(c.Event)), uint64(epoch))
	return append(msg, key[:]...)
}

// ValidProofOfWork reports whether SHA-256(value ":" answer) begins with the given number of zero bits.
func ValidProofOfWork(value, answer string, zeros int) bool {
	if answer == "" || len(answer) > 20 || strings.Trim(answer, "0123456789") != "" {
		return false
	}
	sum := sha256.Sum256([]byte(value + ":" + answer))
	return bits.LeadingZeros64(binary.BigEndian.Uint64(sum[:])) >= zeros
}

// checkWork reports whether answer solves a proof-of-work challenge that was issued to this key in the current or
// previous epoch.
func (c *Challenger) checkWork(key holdfast.QueueKey, value, answer string, zeros int, now time.Time) bool {
	tag, err := hex.DecodeString(value)
	if err != nil || hex.EncodeToString(tag) != value {
		return false // only lower case is valid, since the hash covers the exact text
	}
	for _, epoch := range []int64{epochAt(now), epochAt(now) - 1} {
		if c.MACKeys().Valid(tag, c.workMACInput(key, epoch)) {
			return ValidProofOfWork(value, answer, zeros)
		}
	}
	return false
}

// delayFor returns how long a visitor must wait instead of solving a proof of work with the given number of zero bits.
func delayFor(zeros int) time.Duration {
	return max(delayMin, time.Duration(zeros-delayBaseBits)*delayPerBit)
}

// waitToken returns a token that lets the visitor join from the given time on. The token contains this time and a MAC.
func (c *Challenger) waitToken(key holdfast.QueueKey, from time.Time) string {
	at := binary.LittleEndian.AppendUint64(nil, uint64(from.UnixMilli()))
	return b64.EncodeToString(c.MACKeys().Append(at, c.waitTokenMACPrefix(), at, key[:]))
}

func (c *Challenger) waitTokenMACPrefix() []byte {
	return binary.LittleEndian.AppendUint32([]byte("delay"), uint32(c.Event))
}

// CheckWaitToken checks a wait token, and returns how long the visitor must still wait. ok is false if
// the token has expired or belongs to another key.
func (c *Challenger) CheckWaitToken(key holdfast.QueueKey, token string, now time.Time) (left time.Duration, ok bool) {
	raw, err := b64.DecodeString(token)
	if err != nil || len(raw) != 8+mac.Size {
		return 0, false
	}
	from := time.UnixMilli(int64(binary.LittleEndian.Uint64(raw)))
	if !c.MACKeys().Valid(raw[8:], c.waitTokenMACPrefix(), raw[:8], key[:]) || now.After(from.Add(waitTokenLifetime)) {
		return 0, false
	}
	return max(0, from.Sub(now)), true
}

// Captcha configures a captcha provider. hCaptcha, Turnstile and reCAPTCHA all work, because they share one protocol: a
// POST to VerifyURL with the fields secret, response and remoteip returns {"success": true}.
type Captcha struct {
	VerifyURL string
	Secret    string // from a file; never printed
	SiteKey   string
	ScriptURL string // URL of the widget's script, which the Content-Security-Policy must allow
	CSSClass  string // CSS class of the widget's container, such as "h-captcha"
}

const (
	// CaptchaTimeout bounds one request to the captcha provider.
	CaptchaTimeout  = 5 * time.Second
	captchaBytesMax = 64 << 10
)

// verify checks a visitor's captcha response with the provider. If the provider does not answer, it returns
// ErrChallengeUnavailable, so that the visitor retries.
func (c *Captcha) verify(ctx context.Context, response, address string) (bool, error) {
	if response == "" || len(response) > 8<<10 {
		return false, nil
	}
	unavailable := func(err error) error { return fmt.Errorf("%w: %w", ErrChallengeUnavailable, err) }
	ctx, cancel := context.WithTimeout(ctx, CaptchaTimeout)
	defer cancel()
	form := url.Values{"secret": {c.Secret}, "response": {response}, "remoteip": {address}}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.VerifyURL, strings.NewReader(form.Encode()))
	if err != nil {
		return false, unavailable(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return false, unavailable(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return false, unavailable(fmt.Errorf("status %d", answer.StatusCode))
	}
	var result struct {
		Success bool     `json:"success"`
		Errors  []string `json:"error-codes"`
	}
	if err := json.NewDecoder(io.LimitReader(answer.Body, captchaBytesMax)).Decode(&result); err != nil {
		return false, unavailable(err)
	}
	for _, code := range result.Errors {
		if !visitorErrorCodes[code] {
			return false, unavailable(fmt.Errorf("the captcha provider answers %.60q: check the secret and the site key", code))
		}
	}
	return result.Success, nil
}

// visitorErrorCodes are the providers' codes for a wrong, expired or reused captcha response. All others, such as
// invalid-input-secret, are about the shop's settings or the provider.
var visitorErrorCodes = map[string]bool{
	"missing-input-response": true, "invalid-input-response": true, "timeout-or-duplicate": true, "expired-input-response": true,
	"already-seen-response": true, "invalid-or-already-seen-response": true,
}
