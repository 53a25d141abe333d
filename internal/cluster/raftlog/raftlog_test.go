package raftlog

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestDeadPeerIsLoggedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		log := New(slog.New(slog.NewTextHandler(&out, nil)))
		for range 601 {
			log.Error("failed to heartbeat to", "peer", "n2")
			log.Named("other").Error("failed to heartbeat to", "peer", "n3")
			log.Error("failed to commit logs")
			time.Sleep(100 * time.Millisecond)
		}
		log.Error("peer has newer term, stopping replication")
		for line, want := range map[string]int{
			`level=WARN msg="failed to heartbeat to" peer=n2`: 2, "peer=n3 repeated=599": 1,
			`level=ERROR msg="failed to commit logs"`: 601, `level=INFO msg="peer has newer term`: 1,
		} {
			if got := strings.Count(out.String(), line); got != want {
				t.Errorf("%d times %s, want %d", got, line, want)
			}
		}
	})
}

func TestRaftLogsThroughSlog(t *testing.T) {
	var out bytes.Buffer
	log := New(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelInfo})).With("shard", 3))
	log.Trace("too fine")
	log.Debug("too fine")
	log.With("peer", "n2").Named("replication").Warn("slow", "ms", 7)
	log.Log(hclog.Error, "worse")
	log.StandardLogger(nil).Print("plain")
	got := out.String()
	for _, want := range []string{`level=WARN msg=slow shard=3 peer=n2 ms=7`, `level=ERROR msg=worse shard=3`, `msg=plain shard=3`} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
	if strings.Contains(got, "too fine") {
		t.Errorf("lines below the log level:\n%s", got)
	}
	if log.IsTrace() || log.IsDebug() || !log.IsInfo() || !log.IsWarn() || !log.IsError() ||
		log.GetLevel() != hclog.Info {
		t.Errorf("the level is %v", log.GetLevel())
	}
	if name := log.Named("a").ResetNamed("b").Name(); name != "b" {
		t.Errorf("the name is %q, want %q", name, "b")
	}
}

func TestRememberedMessagesAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for peers, want := range map[int]int{repeatsMax: 1, repeatsMax + 1: 2} {
			var out bytes.Buffer
			log := New(slog.New(slog.NewTextHandler(&out, nil)))
			for i := range peers + 1 {
				log.Error("failed to heartbeat to", "peer", i%peers)
			}
			if got := strings.Count(out.String(), "peer=0"); got != want {
				t.Errorf("the first of %d peers is logged %d times, want %d", peers, got, want)
			}
		}
	})
}
