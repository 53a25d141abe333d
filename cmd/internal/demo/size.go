package demo

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

// By default, the demo's size is scaled to the machine's speed, so that the event sells out within half a minute. The
// speed is measured at each start, because other programs may be using the same cores.

const (
	// measureTime is the duration of the speed test in measureMachine.
	measureTime = 300 * time.Millisecond
	// requestsPerSeat scales the demo to the machine: the venue gets one seat for every 20 small HTTP requests that the
	// machine can serve per second. Selling a seat costs as much CPU as 200 such requests, so the sale takes 10 s at
	// full load, or 20 s at half load.
	requestsPerSeat = 20
	seatsMin        = 300
	// ballotCostFactor makes the venue of a ballot smaller: its emails are sent, and its winners have only seconds to pay.
	ballotCostFactor = 3

	// By default, the admission rate is chosen to admit all buyers within saleSeconds, but is at least demoRateMin per
	// second.
	saleSeconds = 20
	demoRateMin = 15
)

// readEvent reads the event file, or the built-in example if no file was given.
func (f *demoFlags) readEvent() (eventfile.File, error) {
	if example, isExample := examples[f.eventFile]; isExample {
		file, err := eventfile.ParseIn(eventexample.Files, "event.yaml", example)
		if len(file.Dates) > 0 { // the demo draws when it is ready
			file.Spec.Queue = eventspec.QueueRules{}
			file.Spec.TimeZone = eventspec.TimeZone{Name: file.Spec.TimeZone.Name, Release: file.Spec.TimeZone.Release}
		}
		return file, err
	}
	loaded, err := cli.LoadEventFile(f.eventFile, os.Stdin, nil)
	return loaded.File, err
}

// chooseSize sets the number of seats and buyers if the flags do not.
func (f *demoFlags) chooseSize(ctx context.Context) error {
	if f.seats > 0 && f.buyers > 0 {
		return nil
	}
	file, err := f.readEvent()
	if err != nil {
		return err
	}
	rate, err := measureMachine(ctx)
	if err != nil {
		return err
	}
	if f.withBallot {
		rate /= ballotCostFactor
	}
	f.seats, f.buyers = defaultSize(*f, file.Spec.Units()*max(len(file.Dates), 1), rate)
	f.admissionRate = max(f.buyers/saleSeconds, demoRateMin)
	return nil
}

// defaultSize returns the number of seats and buyers to use when the flags do not set them. fileSeats is the number of
// seats in the event file. One buyer per seat is enough to sell out: about half of the buyers place an order, and an
// order has 2.5 seats on average.
func defaultSize(f demoFlags, fileSeats int, requestsPerSecond float64) (seats, buyers int) {
	seats = f.seats
	buyers = f.buyers
	if seats == 0 {
		seats = fileSeats
		if f.eventFile == "" { // only the built-in event is resized
			seats = min(seats, max(int(requestsPerSecond/requestsPerSeat), seatsMin))
		}
		if f.eventFile == "" && buyers > 0 {
			seats = min(seats, max(buyers, seatsMin))
		}
	}
	buyers = cmp.Or(buyers, seats)
	return seats, buyers
}

// measureMachine returns how many small HTTP requests per second this process can send to itself at the moment.
func measureMachine(ctx context.Context) (float64, error) {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	server := &http.Server{
		Handler:           http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }),
		ReadHeaderTimeout: time.Second,
	}
	var serving, sending sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	defer serving.Wait()
	defer server.Close()
	transport := &http.Transport{MaxIdleConnsPerHost: 4 * runtime.NumCPU()}
	defer transport.CloseIdleConnections()
	began := time.Now()
	answered := atomic.Int64{}
	ctx, cancel := context.WithTimeout(ctx, measureTime)
	defer cancel()
	for range 4 * runtime.NumCPU() {
		sending.Go(func() {
			for ctx.Err() == nil {
				r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+listener.Addr().String(), nil)
				if err != nil {
					return
				}
				response, err := transport.RoundTrip(r)
				if err != nil {
					return
				}
				response.Body.Close()
				answered.Add(1)
			}
		})
	}
	sending.Wait()
	return float64(answered.Load()) / time.Since(began).Seconds(), nil
}

// examples has the events that --event can name instead of a file.
var examples = map[string][]byte{"": eventexample.Arena, "festival": eventexample.Festival, "tour": eventexample.Tour}
