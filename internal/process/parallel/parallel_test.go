package parallel

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestEachRunsAtMostCallsMaxAtOnce(t *testing.T) {
	for n, want := range map[int]time.Duration{0: 0, 1: time.Second, callsMax: time.Second, callsMax + 1: 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			calls := make([]int, n)
			err := Each(n, func(i int) error {
				calls[i]++
				time.Sleep(time.Second)
				return nil
			})
			if took := time.Since(began); err != nil || took != want || fmt.Sprint(calls) != "["+strings.TrimSpace(strings.Repeat("1 ", n))+"]" {
				t.Errorf("%d calls took %v and ran %v times: %v; want %v, and each once", n, took, calls, err, want)
			}
		})
	}
}

func TestDoReturnsTheFirstErrorInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := errors.New("slow")
		after := func(d time.Duration, err error) func() error {
			return func() error {
				time.Sleep(d)
				return err
			}
		}
		if err := Do(after(0, nil), after(2*time.Second, slow), after(time.Second, errors.New("quick"))); err != slow {
			t.Errorf("got %v, want %v", err, slow)
		}
	})
}

func TestAPanicReachesTheCaller(t *testing.T) {
	defer func() {
		if got := fmt.Sprint(recover()); !strings.HasPrefix(got, "a bug") {
			t.Errorf("recovered %q, want the panic", got)
		}
	}()
	_ = Do(func() error { return nil }, func() error { panic("a bug") })
}
