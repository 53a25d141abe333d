package rpc

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/api"
)

const (
	frontendReportTTL      = 5 * time.Second // a frontend reports every second
	frontendReportsMax     = 1024
	frontendReportBytesMax = 4 << 10
)

// frontendReports has the latest report of each frontend. It is not replicated, because it matters most without a leader.
type frontendReports struct {
	mu     sync.Mutex
	byName map[string]frontendReport
}

type frontendReport struct {
	*api.Reachability
	receivedAt time.Time
}

func (s *clusterService) ReportReachability(
	_ context.Context, report *api.Reachability,
) (*api.ReportReachabilityResponse, error) {
	name := report.GetFrontend()
	if name == "" || strings.ContainsFunc(name, unicode.IsControl) || proto.Size(report) > frontendReportBytesMax {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Field: "frontend",
			Message: "a report needs a printable name, and may have 4 KiB"}
	}
	if !s.frontends.put(report) {
		return nil, &holdfast.Error{Kind: holdfast.Overloaded, Message: "too many frontends report to this node"}
	}
	if len(report.GetLeaderless()) == 0 {
		return &api.ReportReachabilityResponse{}, nil
	}
	return &api.ReportReachabilityResponse{Frontends: s.frontends.recent()}, nil
}

func (f *frontendReports) put(report *api.Reachability) (stored bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byName == nil {
		f.byName = map[string]frontendReport{}
	}
	if _, known := f.byName[report.GetFrontend()]; !known {
		f.expire()
		if len(f.byName) == frontendReportsMax {
			return false
		}
	}
	f.byName[report.GetFrontend()] = frontendReport{report, time.Now()}
	return true
}

func (f *frontendReports) expire() {
	maps.DeleteFunc(f.byName, func(_ string, r frontendReport) bool { return time.Since(r.receivedAt) > frontendReportTTL })
}

// recent returns the reports with their ages, by name.
func (f *frontendReports) recent() (all []*api.Reachability) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.expire()
	for _, name := range slices.Sorted(maps.Keys(f.byName)) {
		report := proto.CloneOf(f.byName[name].Reachability)
		report.AgeMs = time.Since(f.byName[name].receivedAt).Milliseconds()
		all = append(all, report)
	}
	return all
}
