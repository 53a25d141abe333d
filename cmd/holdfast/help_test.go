package main

import (
	"regexp"
	"strings"
	"testing"
)

// A command without a group would be listed under a further heading, and a name without a command would be missing.
func TestHelpListsEveryCommandInItsGroup(t *testing.T) {
	var want strings.Builder
	for _, group := range helpGroups {
		want.WriteString(group.title + "\n")
		for name := range strings.FieldsSeq(group.commands) {
			want.WriteString("  " + name + "\n")
		}
		want.WriteString("\n")
	}
	_, help, _ := execute(t, "--help")
	_, list, _ := strings.Cut(help, "holdfast [command]\n\n")
	list, _, _ = strings.Cut(list, "Flags:")
	if got := regexp.MustCompile(`(?m)^(  \S+).*`).ReplaceAllString(list, "$1"); got != want.String() {
		t.Errorf("add new commands to helpGroups; got\n%s\nwant\n%s", got, &want)
	}
}
