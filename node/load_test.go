package node

import (
	"testing"
	"time"
)

func TestLoadMeasuresLatencyFromQueueToAnswer(t *testing.T) {
	b := newProposerFixture(t).serve()
	b.takeCommitStats()
	// Each iteration should be measured as 8 ms of latency: 2 ms in the queue plus 6 ms until the entry is applied. The
	// time in the queue is estimated as half of the longest wait, which is 4 ms.
	for range 10 {
		b.offer(1)
		b.clock.now += 4 * time.Millisecond
		b.offer(9)
		e := b.pack(1)[0]
		b.clock.now += 6 * time.Millisecond
		b.apply(e)
	}
	if commands, took := b.takeCommitStats(); commands != 100 || took != 8*time.Millisecond {
		t.Errorf("%d commands took %v, want 100 and 8 ms", commands, took)
	}
	if commands, took := b.takeCommitStats(); commands != 0 || took != 0 {
		t.Errorf("after the values were read, %d commands took %v", commands, took)
	}

	b.offer(1)
	e := b.pack(1)[0]
	b.clock.now += time.Second
	if commands, took := b.takeCommitStats(); commands != 0 || took != time.Second {
		t.Errorf("while no command is answered: %d commands took %v, want 0 and 1 s", commands, took)
	}
	b.apply(e)
}
