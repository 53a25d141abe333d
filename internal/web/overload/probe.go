package overload

import (
	"context"
	"os"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file measures how long work waits for a core in this process. That covers all causes alike: the process's own
// work, a container's CPU limit, and other programs that take its cores.

// A Probe passes through the scheduler as a request from the network does. It is not safe for concurrent use.
type Probe interface {
	// Yield returns when a core has had nothing else to run.
	Yield()
	Close()
}

// NewProbe returns a Probe that sends a byte through a pipe. The runtime polls the pipe together with the network, once
// its run queues are empty. runtime.Gosched would not do: it returns without a poll, so buyers' requests would stay unread.
func NewProbe() (Probe, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p := &pipeProbe{writer: writer, received: make(chan struct{}, 1)}
	go p.receive(reader)
	return p, nil
}

type pipeProbe struct {
	writer   *os.File
	received chan struct{} // closed when receive has ended
}

func (p *pipeProbe) receive(reader *os.File) {
	defer close(p.received)
	defer reader.Close()
	buffer := make([]byte, 1)
	for {
		if _, err := reader.Read(buffer); err != nil {
			return
		}
		p.received <- struct{}{}
	}
}

var probeByte = []byte{0}

func (p *pipeProbe) Yield() {
	if _, err := p.writer.Write(probeByte); err == nil {
		<-p.received
	}
}

func (p *pipeProbe) Close() {
	_ = p.writer.Close() // ends receive
	<-p.received
}

const (
	loadSeconds        = 3 // for which sampling goes on after a call of Load
	loadSamples        = 25
	loadSampleInterval = time.Second / loadSamples
	// timerSlack is how late a timer may fire in an idle process.
	timerSlack = 2 * time.Millisecond
	// serviceTime is about the time for which a frontend's goroutines run at once.
	serviceTime = 500 * time.Microsecond
	// queueWaitDivisor makes a wait of half a second in a queue count like a scheduler latency of 5 ms: a load of 0.9.
	queueWaitDivisor = 100
)

// loadMeter samples the scheduler latency, but only while its result is read, so that an idle frontend stays idle.
type loadMeter struct {
	secondsLeft atomic.Int64 // of sampling
	latency     atomic.Int64 // the mean of the last second, in nanoseconds
}

// Load returns how saturated this process's cores were in the last second, from 0 to 1. Call it once a second; the
// first results after a pause are 0.
//
// It is the utilization at which a simple queue (M/M/1) has the measured latency. A long wait in the Gate's queues
// counts as latency too, so that the waiting room calls fewer buyers, and leaves more time for those who wait.
func (g *Gate) Load() float64 {
	g.load.secondsLeft.Store(loadSeconds)
	latency := float64(g.load.latency.Load()) + float64(g.backlog.longestWait()/queueWaitDivisor)
	return latency / (latency + float64(serviceTime))
}

func (m *loadMeter) run(ctx context.Context, probe Probe) {
	for ctx.Err() == nil {
		if m.secondsLeft.Add(-1) >= 0 {
			m.latency.Store(int64(meanLatency(ctx, probe)))
		} else {
			m.latency.Store(0)
			timing.Sleep(ctx, time.Second)
		}
	}
}

func meanLatency(ctx context.Context, probe Probe) time.Duration {
	var sum time.Duration
	for range loadSamples {
		due := time.Now().Add(loadSampleInterval + timerSlack)
		if !timing.Sleep(ctx, loadSampleInterval) {
			break
		}
		woken := time.Now()
		probe.Yield()
		sum += max(woken.Sub(due), 0) + time.Since(woken)
	}
	return sum / loadSamples
}
