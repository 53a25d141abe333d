//go:build linux

package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// attackFaults are denial-of-service attacks on the frontends. Hostile requests come from one IP address that no
// regular visitor uses. Visitors must still be able to hold seats during an attack: see check.Responsive.
var attackFaults = []Fault{
	{
		Name:        history.HostileFaultPrefix + "connections",
		Description: "one address opens as many connections as it can, and sends nothing",
		Unavailable: needsShop,
		Inject:      attack(""),
	},
	{
		Name:        history.HostileFaultPrefix + "headers",
		Description: "one address sends requests whose headers do not end",
		Unavailable: needsShop,
		Inject:      attack("GET / HTTP/1.1\r\nHost: shop\r\nX-Slow: "),
	},
	{
		Name:        history.HostileFaultPrefix + "bodies",
		Description: "one address sends requests whose bodies arrive slowly",
		Unavailable: needsShop,
		Inject: attack(
			"POST /api/v1/events/none/holds HTTP/1.1\r\nHost: shop\r\nContent-Type: application/json\r\nContent-Length: 16000\r\n\r\n{"),
	},
	{
		Name:        history.HostileFaultPrefix + "silent-provider",
		Description: "the payment provider accepts requests and never answers, and hundreds of webhooks need it",
		Unavailable: needsShop,
		Inject:      hangProvider,
	},
}

// hangProvider makes the payment provider leave all requests unanswered. It also sends webhooks, which make the
// frontends call the provider.
func hangProvider(target *Target, _ *rand.Rand) (heal func() error, err error) {
	err = target.Shop.SetProviderFaults(sandbox.Fault{Kind: sandbox.Silent})
	stop := flood(target, target.Shop.SendWebhook)
	return func() error { return errors.Join(stop(), target.Shop.SetProviderFaults()) }, err
}

// flood calls send again and again, in hostileConns goroutines for each frontend, until stop is called.
func flood(target *Target, send func(ctx context.Context, frontend int)) (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for i := range target.Shop.Frontends {
		for range hostileConns {
			running.Go(func() {
				for ctx.Err() == nil {
					send(ctx, i)
					timing.Sleep(ctx, reconnectPause)
				}
			})
		}
	}
	return func() error {
		cancel()
		running.Wait()
		return nil
	}
}

const (
	// hostileConns is the number of connections that an attacker opens to each frontend. It deliberately exceeds the
	// frontend's connection limit.
	hostileConns = 700
	// hostileByteInterval is the time between two bytes that an attacker sends.
	hostileByteInterval = 500 * time.Millisecond
	// reconnectPause is how long an attacker waits before it reopens a refused or closed connection.
	reconnectPause = time.Second
)

// attack returns an Inject function for a Slowloris attack. Each connection sends the given start of a request, and
// then one byte at a time. Connections that the frontend closes are reopened.
func attack(requestStart string) func(*Target, *rand.Rand) (func() error, error) {
	return func(target *Target, _ *rand.Rand) (heal func() error, err error) {
		return flood(target, func(ctx context.Context, i int) {
			sendSlowly(ctx, target.Shop.Frontends[i].ClientAddress, requestStart)
		}), nil
	}
}

// sendSlowly opens one connection and trickles bytes into it until the frontend closes it.
func sendSlowly(ctx context.Context, to, requestStart string) {
	from := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 66, 6, 6)}, Timeout: time.Second}
	conn, err := from.DialContext(ctx, "tcp", to)
	if err != nil {
		return
	}
	defer conn.Close()
	_, err = conn.Write([]byte(requestStart))
	for err == nil && ctx.Err() == nil {
		if requestStart != "" {
			_, err = conn.Write([]byte("x"))
		}
		_ = conn.SetReadDeadline(time.Now().Add(hostileByteInterval)) // if this fails, so does the Read below
		var timeout net.Error
		if _, ended := conn.Read(make([]byte, 1)); !errors.As(ended, &timeout) || !timeout.Timeout() {
			return
		}
	}
}
