package admission_test

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/golden"
)

const manual = "../../../docs/concepts/admission.md"

var (
	tableRows = regexp.MustCompile(`(?m)^(\| surge \|.*\n.*\n)(?:\|.*\n)+`)
	chartLink = regexp.MustCompile(`images/surge-(\w+)\.svg`)
)

// The table of results in the manual, and the charts that it links to, show what the simulation does now.
func TestManualShowsTheResults(t *testing.T) {
	if runtime.GOARCH != "amd64" {
		t.Skip("on processors with fused multiply-add the last digits differ")
	}
	text, err := os.ReadFile(manual)
	if err != nil {
		t.Fatal(err)
	}
	charts := chartLink.FindAllStringSubmatch(string(text), -1)
	if !tableRows.Match(text) || len(charts) == 0 {
		t.Fatalf("%s lacks the table or the charts", manual)
	}
	var rows strings.Builder
	for _, sc := range Scenarios() {
		f := reportOf[sc.Name]().Figures
		afterFault := "|"
		if len(sc.Faults) > 0 {
			afterFault = fmt.Sprintf("%d s | %.2f", f.RecoveryS, f.Burst)
		}
		fmt.Fprintf(&rows, "| %s | %s | %.1f ms | %.0f %% | %d | %.1f | %d s | %s |\n",
			sc.Name, sc.Title, f.HoldP99, 100*f.Swing, f.ActiveMax, f.OrdersPerSecondMax, f.IdleS, afterFault)
	}
	golden.Compare(t, manual, tableRows.ReplaceAllString(string(text), "${1}"+rows.String()))
	for _, link := range charts {
		var svg strings.Builder
		if err := Plot(&svg, reportOf[link[1]]()); err != nil {
			t.Fatal(err)
		}
		golden.Compare(t, "../../../docs/"+link[0], svg.String())
	}
}
