package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file shows the demo's progress on stderr: as a full-screen view on a terminal, and otherwise as plain lines.

const (
	frameInterval    = 250 * time.Millisecond // time between two frames of the full-screen view
	progressInterval = time.Second            // time between two plain lines
	messagesMax      = 6                      // messages that stay visible in the full-screen view
	barCells         = 28
)

// screen prints the demo's progress.
type screen struct {
	out      io.Writer
	terminal bool
	restore  func() // resets the terminal
	began    time.Time
	wg       sync.WaitGroup     // tracks the goroutine that the watch method starts
	stop     context.CancelFunc // stops that goroutine

	mu       sync.Mutex
	messages []string
	hasFrame bool // true once a full-screen frame has been drawn
	closed   bool
}

// plainScreen returns a screen that prints plain lines even on a terminal.
func plainScreen(a *console.Console) *screen {
	return &screen{out: a.Err, restore: func() {}, began: time.Now(), stop: func() {}}
}

// newScreen creates the progress display. On a terminal it also reads the keyboard, and calls quit when q or Ctrl-C is
// pressed. Call the release method to restore the terminal.
func newScreen(a *console.Console, quit func()) *screen {
	s := plainScreen(a)
	screen, ok := a.Err.(*os.File)
	if !ok || !term.IsTerminal(int(screen.Fd())) || !term.IsTerminal(int(os.Stdin.Fd())) {
		return s
	}
	before, err := term.MakeRaw(int(os.Stdin.Fd()))
	if err != nil {
		return s // the full-screen view needs raw mode, so fall back to plain lines
	}
	out := a.Out
	errs := a.Err
	a.Out = crlfWriter{out}
	a.Err = crlfWriter{errs}
	s.terminal = true
	s.out = a.Err
	s.restore = func() {
		a.Out = out
		a.Err = errs
		_ = term.Restore(int(os.Stdin.Fd()), before) // nothing can be done about a terminal that cannot be reset
	}
	// Watch the keyboard for q or Ctrl-C. This goroutine is never stopped, because a read from a terminal cannot be
	// cancelled.
	go func() {
		key := make([]byte, 1)
		for {
			if _, err := os.Stdin.Read(key); err != nil {
				return
			}
			if key[0] == 'q' || key[0] == ctrlC {
				quit()
				return
			}
		}
	}()
	return s
}

// ctrlC is the byte that a terminal in raw mode sends instead of SIGINT.
const ctrlC = 3

// crlfWriter replaces \n by \r\n, which a terminal in raw mode needs.
type crlfWriter struct{ w io.Writer }

func (c crlfWriter) Write(b []byte) (int, error) {
	_, err := io.WriteString(c.w, strings.ReplaceAll(string(b), "\n", "\r\n"))
	return len(b), err
}

// log shows a message, prefixed with the time since the demo started.
func (s *screen) log(format string, args ...any) {
	line := fmt.Sprintf("%6.1fs  %s", time.Since(s.began).Seconds(), fmt.Sprintf(format, args...))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages = append(s.messages, line)
	if len(s.messages) > messagesMax {
		s.messages = s.messages[1:]
	}
	if !s.hasFrame || s.closed {
		fmt.Fprintln(s.out, line)
	}
}

// watch updates the screen until close is called.
func (s *screen) watch(ctx context.Context, d *demonstration) {
	ctx, s.stop = context.WithCancel(ctx)
	every := progressInterval
	if s.terminal {
		every = frameInterval
	}
	s.wg.Go(func() {
		before := int64(0)
		latest := holdfast.Revision(0)
		for timing.Sleep(ctx, every) {
			acked := d.crowd.Live.Answers.Load()
			rate := float64(acked-before) / every.Seconds()
			before = acked
			e, err := rehearsal.ReadTotals(ctx, d.client, d.dates(), client.AllowStale())
			if err != nil || e.Revision < latest {
				// Skip this update if the read failed, or if a lagging node returned older data than is already shown.
				continue
			}
			latest = e.Revision
			if s.terminal {
				s.render(ctx, d, e, rate)
			} else if d.doors.Load() != nil {
				s.log("%s", d.doorLine())
			} else if d.ballot != nil {
				s.log("sold %5d  held %5d  available %5d of %d | %s paid | %s",
					e.Total.Sold, e.Total.Held+e.Total.Paying, e.Available.Total.Tickets, d.units(), d.paid(), d.ballotLine(ctx))
			} else {
				live := &d.crowd.Live
				limit := holdfast.LimitedByNone
				if e.Queue != nil {
					limit = e.Queue.LimitedBy
				}
				s.log(
					"sold %5d  held %5d  available %5d of %d | %5d in queue, %5d shopping | %s paid | %6.0f responses/s | limit: %s",
					e.Total.Sold, e.Total.Held+e.Total.Paying, e.Available.Total.Tickets, d.units(), live.InQueue.Load(),
					live.Shopping.Load(), d.paid(), rate, limit)
			}
		}
	})
}

// render prints one frame.
func (s *screen) render(ctx context.Context, d *demonstration, e view.Event, rate float64) {
	var b strings.Builder
	fmt.Fprintf(&b, "holdfast demo   %s   %.1f s\n\n", d.spec.Title, time.Since(s.began).Seconds())
	live := &d.crowd.Live
	if d.ballot != nil {
		fmt.Fprintf(&b, "ballot    %s\n", d.ballotLine(ctx))
		fmt.Fprintf(&b, "buyers    %6d got an offer  %6d paying\n", live.Arrived.Load(), live.Shopping.Load())
	} else {
		fmt.Fprintf(&b, "buyers    %6d arrived  %6d in queue  %6d shopping\n",
			live.Arrived.Load(), live.InQueue.Load(), live.Shopping.Load())
	}
	fmt.Fprintf(&b, "responses %6d  %6.0f/s\n", live.Answers.Load(), rate)
	if queue := e.Queue; queue != nil {
		fmt.Fprintf(&b, "queue     %6d entries  %6d called   %6d yet to come   %s, limited by %s\n",
			queue.Joined, queue.CalledUpTo, queue.Called, queue.State, queue.LimitedBy)
	}
	fmt.Fprintf(&b, "money     %6d orders   %s confirmed to buyers, %s sold\n",
		live.Orders.Load(), d.paid(), soldValue(e))
	fmt.Fprintf(&b, "seats     %6d sold  %6d held  %6d available  %4d blocked  of %d\n\n",
		e.Total.Sold, e.Total.Held+e.Total.Paying, e.Available.Total.Tickets, e.Total.Blocked, d.units())
	for i, n := range e.Tiers {
		fmt.Fprintf(
			&b,
			"%-12.12s %12s  %s %6d sold  %6d available\n",
			e.Spec.Tiers[i].Name,
			holdfast.Money{
				AmountMinor: e.Spec.Tiers[i].PriceMinor,
				Currency:    e.Spec.Currency,
			}.Decimal(),
			bar(n),
			n.Sold,
			n.Available,
		)
	}
	if d.doors.Load() != nil {
		fmt.Fprintf(&b, "\n%s\n", d.doorLine())
	}
	b.WriteString("\n")
	for _, m := range nodeLines(ctx, d) {
		fmt.Fprintln(&b, m)
	}
	b.WriteString("\n")
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || ctx.Err() != nil {
		return
	}
	for _, line := range s.messages {
		fmt.Fprintln(&b, line)
	}
	b.WriteString("\n")
	if d.ballot != nil {
		fmt.Fprintln(&b, strings.Join(d.invitation(), "\n"))
	}
	fmt.Fprintf(&b, "watch it in a browser: %s\npress q to quit\n", d.dashboardLink)
	const (
		clear      = "\x1b[2J"
		home       = "\x1b[H"
		clearLine  = "\x1b[K\n"
		clearBelow = "\x1b[J"
	)
	frame := home + strings.ReplaceAll(b.String(), "\n", clearLine) + clearBelow
	if !s.hasFrame {
		frame = clear + frame
	}
	s.hasFrame = true
	fmt.Fprint(s.out, frame)
}

// doorLine describes the doors, which must be open.
func (d *demonstration) doorLine() string {
	doors := d.doors.Load()
	return fmt.Sprintf("door      %6d inside  %6d turned away", doors.Admitted.Load(), doors.Refused.Load())
}

// paid returns the formatted total of all purchases that were confirmed to buyers.
func (d *demonstration) paid() string {
	return console.Minor(d.crowd.Live.PaidMinor.Load(), d.spec.Currency)
}

// soldValue is the value of all sold seats at the prices of their tiers.
func soldValue(e view.Event) string {
	total := int64(0)
	for i, n := range e.Tiers {
		total += int64(n.Sold) * e.Spec.Tiers[i].PriceMinor
	}
	return console.Minor(total, e.Spec.Currency)
}

// bar draws the shares of sold, held and available seats.
func bar(n holdfast.Counts) string {
	c := organizer.CountsOf(n, eventspec.Available{})
	if c.Capacity == 0 {
		return strings.Repeat(" ", barCells)
	}
	sold := c.Sold * barCells / c.Capacity
	held := (c.Sold+c.Held+c.Paying)*barCells/c.Capacity - sold
	return strings.Repeat("█", sold) + strings.Repeat("▒", held) + strings.Repeat("·", barCells-sold-held)
}

// nodeLines describes the state of each node in one line.
func nodeLines(ctx context.Context, d *demonstration) (lines []string) {
	ctx, cancel := context.WithTimeout(ctx, frameInterval)
	defer cancel()
	status := clusterstatus.New(clusterstatus.Survey(ctx, d.client, d.cluster.Endpoints()))
	for _, m := range d.cluster.Members {
		role := "down"
		for _, s := range status.Shards {
			for _, r := range s.Replicas {
				if s.Shard == d.event.Shard && r.Node == m.Name {
					role = fmt.Sprintf("%-9s  applied %8d", r.Role, r.Applied)
				}
			}
		}
		lines = append(lines, fmt.Sprintf("%-4s %s  %s", m.Name, m.ClientAddress, role))
	}
	return lines
}

// close stops updating the screen. Later messages are printed below the last frame.
func (s *screen) close() {
	s.stop()
	s.wg.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
}

// release stops updating the screen and resets the terminal.
func (s *screen) release() {
	s.close()
	s.restore()
}
