//go:build linux

package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
)

// backgroundJob runs one function at a time in the background. The zero value is ready to use.
type backgroundJob struct{ done chan error }

// start waits for the previous function to finish and then starts the given one. It returns the previous function's
// error.
func (j *backgroundJob) start(do func() error) error {
	err := j.wait()
	done := make(chan error, 1)
	j.done = done
	go func() { done <- do() }()
	return err
}

func (j *backgroundJob) wait() error {
	if j.done == nil {
		return nil
	}
	err := <-j.done
	j.done = nil
	return err
}

// checkHistory checks one history, and saves it if there are violations or --keep is set.
func (r *runner) checkHistory(env *workload.Env, h *history.History) {
	began := time.Now()
	found := check.Check(h)
	r.log.Info("checked", "workload", h.Workload, "round", env.Round, "operations", h.Count(), "violations", len(found),
		"took", time.Since(began).Round(time.Millisecond))
	r.mu.Lock()
	r.result.Histories++
	r.result.Operations += h.Count()
	for name, n := range h.Books.Coverage() {
		r.result.Exchanges[name] += n
	}
	file := filepath.Join(r.options.dir, fmt.Sprintf("%s-%03d%s", h.Workload, r.result.Histories, history.Suffix))
	r.mu.Unlock()
	if len(found) == 0 && !r.options.keep {
		return
	}
	page := strings.TrimSuffix(file, history.Suffix) + ".html"
	if err := h.Save(file); err != nil {
		r.log.Error("a history cannot be saved", "error", err)
		file = ""
	}
	for _, v := range found {
		r.addViolation(h.Workload, v, file)
	}
	if !slices.ContainsFunc(found, func(v check.Violation) bool { return v.Check == "linearizable" }) {
		return
	}
	if err := drawSmallestFailure(h, page); err != nil {
		r.log.Error("the smallest failure cannot be drawn", "error", err)
	}
}

func (r *runner) addViolation(workloadName string, v check.Violation, file string) {
	r.log.Error("violation", "workload", workloadName, "check", v.Check, "message", v.Message, "history", file)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.Violations++
	if v.Check == check.Undecided {
		r.result.UndecidedChecks++
	}
	// Limit the length of the list, but always include the first violation of each check.
	if len(r.result.FirstViolations) < violationsMax || !r.failedChecks[v.Check] {
		r.result.FirstViolations = append(r.result.FirstViolations, strings.TrimSpace(workloadName+" "+v.String()))
	}
	r.failedChecks[v.Check] = true
}
