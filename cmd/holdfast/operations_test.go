package main

import (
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
