package testcluster

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
)

// InBubble is synctest.Test, except that it tolerates two goroutines that never end: the Raft library's goroutine for
// a failed leadership transfer (hashicorp/raft#696), and our goroutine that waits for its result. Any other leaked
// goroutine is an error.
func InBubble(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	bubble := ""
	defer func() {
		if cause := recover(); cause != nil {
			left := leakedGoroutines(bubble)
			if len(left) > 0 ||
				!strings.HasPrefix(fmt.Sprint(cause), "deadlock: main bubble goroutine has exited") {
				panic(fmt.Sprintf("%v\n\n%s", cause, strings.Join(left, "\n\n")))
			}
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		own := make([]byte, 1<<10)
		bubble = bubbleNumber.FindString(string(own[:runtime.Stack(own, false)]))
		test(t)
	})
}

var bubbleNumber = regexp.MustCompile(`synctest bubble \d+\]`)

// knownLeaks matches the stacks of goroutines that a failed leadership transfer leaves blocked (hashicorp/raft#696).
var knownLeaks = regexp.MustCompile(
	`raft\.\(\*Raft\)\.(leadershipTransfer|leaderLoop\.func2)\(|node\.\(\*group\)\.awaitFuture\.func`)

// leakedGoroutines returns the stacks of the goroutines that remain in a testing/synctest bubble, except those that
// match knownLeaks.
func leakedGoroutines(bubble string) (left []string) {
	stacks := make([]byte, 64<<20)
	for _, stack := range strings.Split(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
		if strings.Contains(stack, bubble) && !knownLeaks.MatchString(stack) {
			left = append(left, stack)
		}
	}
	return left
}
