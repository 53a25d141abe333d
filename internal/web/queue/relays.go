package queue

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file fetches rounds from drand's HTTP servers, the relays.

const (
	// relayTimeout limits one request. A relay holds a request for the next round until that exists, for up to 3 s.
	relayTimeout  = 4 * time.Second
	roundBytesMax = 4 << 10 // limits the size of a relay's response
	probeRound    = 1000    // a round of 2023, which every relay has
)

// DefaultDrandRelays are the HTTP servers of drand, a public source of randomness for the draw.
var DefaultDrandRelays = []string{
	"https://api.drand.sh",
	"https://api2.drand.sh",
	"https://api3.drand.sh",
	"https://drand.cloudflare.com",
	"https://api.drand.secureweb3.com:6875",
}

// CheckRelay validates the URL of a server of drand, the public source of randomness for the draw.
func CheckRelay(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.RawQuery != "" || u.Fragment != "" {
		return fmt.Errorf("%q is not the URL of a relay, such as %s", address, DefaultDrandRelays[0])
	}
	return nil
}

// fetchRound asks all relays at once, and returns the first valid round. Otherwise it returns the errors of all.
func fetchRound(ctx context.Context, relays []string, round uint64) (valid holdfast.BeaconRound, _ error) {
	if len(relays) == 0 {
		return valid, errors.New("drand_relays is empty")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	rounds := make([]holdfast.BeaconRound, len(relays))
	failures := make([]error, len(relays))
	var asking sync.WaitGroup
	for i, relay := range relays {
		asking.Go(func() {
			if rounds[i], failures[i] = fetchFromRelay(ctx, relay, round); failures[i] == nil {
				cancel()
			}
		})
	}
	asking.Wait()
	if i := slices.Index(failures, nil); i >= 0 {
		return rounds[i], nil
	}
	return valid, errors.Join(failures...)
}

// ProbeEachRelay fetches and verifies a past round from each relay. It returns an error for each that fails, with its URL.
func ProbeEachRelay(ctx context.Context, relays []string) []error {
	failures := make([]error, len(relays))
	var asking sync.WaitGroup
	for i, relay := range relays {
		asking.Go(func() { _, failures[i] = fetchFromRelay(ctx, relay, probeRound) })
	}
	asking.Wait()
	return slices.DeleteFunc(failures, func(err error) bool { return err == nil })
}

func fetchFromRelay(ctx context.Context, relay string, round uint64) (r holdfast.BeaconRound, err error) {
	defer func() { err = withRelay(relay, err) }()
	ctx, cancel := context.WithTimeout(ctx, relayTimeout)
	defer cancel()
	address := strings.TrimSuffix(relay, "/") + "/" + draw.QuicknetChain + "/public/" + strconv.FormatUint(round, 10)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return r, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return r, err
	}
	defer response.Body.Close()
	// 404 can mean a round of the future, but also an unknown path or chain. So only the time tells whether it is a failure.
	if response.StatusCode != http.StatusOK {
		return r, fmt.Errorf("the relay answered with status %d", response.StatusCode)
	}
	var published struct {
		Round     uint64 `json:"round"`
		Signature string `json:"signature"`
	}
	if err := json.NewDecoder(io.LimitReader(response.Body, roundBytesMax)).Decode(&published); err != nil {
		return r, fmt.Errorf("the relay's answer is not a round: %w", err)
	}
	signature, err := hex.DecodeString(published.Signature)
	r.Round = round
	copy(r.Signature[:], signature)
	beacon := holdfast.Quicknet()
	if err != nil || published.Round != round || len(signature) != draw.QuicknetSignatureBytes ||
		!draw.ValidRound(&beacon, &r) {
		return r, errors.New("the relay's answer is not the round, or its signature is invalid")
	}
	return r, nil
}

// withRelay adds the relay's URL, without a password, to an error.
func withRelay(relay string, err error) error {
	if failure, ok := errors.AsType[*url.Error](err); ok {
		err = failure.Err
	}
	u, invalid := url.Parse(relay)
	if err == nil || invalid != nil {
		return err
	}
	return fmt.Errorf("%s: %w", u.Redacted(), err)
}
