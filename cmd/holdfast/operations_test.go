package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func TestEveryOperationHasItsCommand(t *testing.T) {
	root := (&app{&cli.App{Console: &console.Console{}}}).rootCommand(nil)
	for _, row := range organizer.All() {
		c, rest, err := root.Find(strings.Fields(row.Command))
		if err != nil || len(rest) > 0 || c.HasSubCommands() {
			t.Errorf("the operation %s names the command %q, which does not exist", row.Name, row.Command)
		}
	}
}

// notCalled has the operations that their commands do not call, with the reason.
var notCalled = map[string]string{
	"ListOrders":     "the command streams ExportOrders",
	"SearchOrders":   "the command streams ExportOrders",
	"ListCodes":      "the command streams up to a million codes, and each page would read them all",
	"ListAudit":      "the command streams the log, and each page would read all of it",
	"ListEventAudit": "the command streams the log, and each page would read all of it",
	"RetryRefund":    "the command also retries effects without an order",
	"MarkRefunded":   "the command also settles payments without an order",
	"PlanEvent":      "the command reads folders, and shares package eventplan with the operation",
	"CreateEvent":    "the command reads folders, and shares package eventplan with the operation",
	"UpdateEvent":    "the command reads folders, and shares package eventplan with the operation",
	"PutPicture":     "the event file names the picture",
	"GetPicture":     "the event file names the picture",
}

func TestCommandsCallTheirOperations(t *testing.T) {
	sources := func(patterns ...string) (text string) {
		for _, pattern := range patterns {
			files, _ := filepath.Glob(pattern) // the patterns are valid
			for _, file := range files {
				if !strings.HasSuffix(file, "_test.go") {
					text += readFile(t, file)
				}
			}
		}
		return text
	}
	defined := regexp.MustCompile(`(\w+) += define\[`).FindAllStringSubmatch(sources("../../client/organizer/*.go"), -1)
	if len(defined) != len(organizer.All()) {
		t.Fatalf("the test finds %d of %d operations", len(defined), len(organizer.All()))
	}
	used := regexp.MustCompile(`organizer\.\w+`).FindAllString(sources("*.go", "../internal/*/*.go"), -1)
	for _, match := range defined {
		if name := match[1]; !slices.Contains(used, "organizer."+name) && notCalled[name] == "" {
			t.Errorf("no command calls organizer.%s", name)
		}
	}
}
