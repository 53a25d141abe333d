package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

const gettingStarted = "Getting started"

// helpGroups are the headings of "holdfast --help". Each lists its commands in the order in which people first need them.
var helpGroups = []struct{ title, commands string }{
	{gettingStarted, "demo serve login logout version help completion"},
	{"For organizers: events and sales", "event venue code queue waitlist ballot renewal review rehearse rehearsal"},
	{"For organizers: orders and money", "order payment-link voucher hold checkin turnstile import bank report payments audit"},
	{"For organizers: the organization", "profile defaults translation user invitation api-key webhook"},
	{"For operators", "settings cluster node frontend ca backup archive organization person bench debug"},
}

func init() { cobra.AddTemplateFunc("inHelpOrder", inHelpOrder) }

// groupCommands puts the commands of root under the headings of helpGroups, and makes its help list them in that order.
func groupCommands(root *cobra.Command) {
	for _, group := range helpGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, c := range root.Commands() {
			if slices.Contains(strings.Fields(group.commands), c.Name()) {
				c.GroupID = group.title
			}
		}
	}
	// Cobra adds these two commands when it executes.
	root.SetHelpCommandGroupID(gettingStarted)
	root.SetCompletionCommandGroupID(gettingStarted)
	// Cobra's own switch for sorting is global, and the commands below the top level need the alphabet.
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), "$cmds := .Commands", "$cmds := inHelpOrder .", 1))
}

// inHelpOrder returns the subcommands of parent: those of the root as helpGroups lists them, and others by alphabet.
func inHelpOrder(parent *cobra.Command) []*cobra.Command {
	if parent.HasParent() {
		return parent.Commands()
	}
	var names []string
	for _, group := range helpGroups {
		names = append(names, strings.Fields(group.commands)...)
	}
	return slices.SortedStableFunc(slices.Values(parent.Commands()), func(a, b *cobra.Command) int {
		return slices.Index(names, a.Name()) - slices.Index(names, b.Name())
	})
}
