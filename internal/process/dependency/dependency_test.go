package dependency

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var errDown = errors.New("down")

func withMonitor(t *testing.T, test func(t *testing.T, m *Monitor, log *strings.Builder)) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		test(t, NewMonitor(slog.New(slog.NewTextHandler(&log, nil))), &log)
	})
}

func wantGauge(t *testing.T, m *Monitor, name Name, organization string, want float64) {
	t.Helper()
	if got := (gauges{m}).values()[Part{Name: name, Organization: organization}]; got != want {
		t.Errorf("%s of %q is %v, want %v", name, organization, got, want)
	}
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestASingleFailureEndsBeforeAnAlertFires(t *testing.T) {
	rules := regexp.MustCompile(`holdfast_dependency_.*\s+for: (\w+)`).
		FindAllStringSubmatch(read(t, "../../../deploy/prometheus/alerts.yaml"), -1)
	if len(rules) != 2 {
		t.Fatalf("got %v, want len(rules) = 2", rules)
	}
	withMonitor(t, func(t *testing.T, m *Monitor, _ *strings.Builder) {
		for _, rule := range rules {
			m.Observe(SMTP, errDown)
			wantGauge(t, m, SMTP, "", 1)
			pending, _ := time.ParseDuration(rule[1])
			time.Sleep(pending - 29*time.Second) // the last scrape may be that old
			wantGauge(t, m, SMTP, "", 0)
		}
	})
}

func TestProbesKeepAFailureUntilItIsCured(t *testing.T) {
	withMonitor(t, func(t *testing.T, m *Monitor, log *strings.Builder) {
		var cured atomic.Bool
		go m.Watch(t.Context(), PaymentProvider, AfterFailure, func(context.Context) error {
			if cured.Load() {
				return nil
			}
			return errDown
		})
		m.Observe(PaymentProvider, context.Canceled)
		time.Sleep(time.Hour)
		wantGauge(t, m, PaymentProvider, "", 0)
		m.Observe(PaymentProvider, errDown)
		time.Sleep(9*time.Minute + 30*time.Second)
		wantGauge(t, m, PaymentProvider, "", 1)
		cured.Store(true)
		time.Sleep(2 * retryInterval)
		wantGauge(t, m, PaymentProvider, "", 0)
		if strings.Count(log.String(), "fails") != 10 || strings.Count(log.String(), "works again") != 1 {
			t.Errorf("want 10 failures and 1 recovery in the log, got:\n%s", log.String())
		}
	})
}

func TestOnlyAProbeConfirmsASuspicion(t *testing.T) {
	withMonitor(t, func(t *testing.T, m *Monitor, _ *strings.Builder) {
		m.Suspect(Captcha, errDown)
		wantGauge(t, m, Captcha, "", 0)
		go m.Watch(t.Context(), Captcha, AfterFailure, func(context.Context) error { return errDown })
		time.Sleep(2 * retryInterval)
		wantGauge(t, m, Captcha, "", 1)
	})
}

func TestRegularProbesNeedNoUse(t *testing.T) {
	withMonitor(t, func(t *testing.T, m *Monitor, _ *strings.Builder) {
		go m.Watch(t.Context(), OIDC, Regularly, func(context.Context) error { return errDown })
		go m.Watch(t.Context(), Drand, Regularly, func(context.Context) error { return ErrNotProbed })
		time.Sleep(Regularly)
		wantGauge(t, m, OIDC, "", 1)
		wantGauge(t, m, Drand, "", 0)
	})
}

func TestPartsFailSeparately(t *testing.T) {
	withMonitor(t, func(t *testing.T, m *Monitor, _ *strings.Builder) {
		for i := range 2 * partsMax {
			m.ObservePart(Part{Webhooks, "acme", fmt.Sprint(i)}, errDown)
		}
		m.ObservePart(Part{Webhooks, "acme", "0"}, nil)
		wantGauge(t, m, Webhooks, "acme", 1)
		wantGauge(t, m, Webhooks, "", 0)
		if len(m.states) != partsMax {
			t.Errorf("%d parts are stored, want %v", len(m.states), partsMax)
		}
		m.Observe(SMTP, errDown)
		wantGauge(t, m, SMTP, "", 1)
	})
}

func TestEveryDependencyIsDocumented(t *testing.T) {
	names := regexp.MustCompile(`Name = "(\w+)"`).FindAllStringSubmatch(read(t, "dependency.go"), -1)
	if len(names) < 9 {
		t.Fatalf("got %v, want len(names) >= 9", names)
	}
	for _, name := range names {
		for page, form := range map[string]string{"runbook.md": "\n### %s\n", "observability.md": "\n| `%s` |"} {
			if !strings.Contains(read(t, "../../../docs/operating/"+page), fmt.Sprintf(form, name[1])) {
				t.Errorf("%s lacks %s", page, name[1])
			}
		}
	}
}
