package main

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func (a *app) invitationCommand() *cobra.Command {
	c := &cobra.Command{Use: "invitation", Short: "Invite colleagues by mail"}
	list := func(cmd *cobra.Command, c organizer.Caller, _ []string) error {
		return printOperation(a, cmd, c, organizer.ListInvitations, organizer.None{},
			func(l organizer.InvitationList) invitationsOutput { return invitationsOutput(l) })
	}
	var days int
	create := &cobra.Command{
		Use:   "create ORGANIZATION MAIL ROLE",
		Short: "Invite a person, or send the invitation again",
		Long: `Invite a person to one of the roles of "user set". The person accepts in the dashboard. The site sends the mail, so
there is one only after "holdfast login" or with an API key.`,
		Example: "  holdfast invitation create acme anna@example.org box-office",
		Args:    cobra.ExactArgs(3),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			role, err := holdfast.ParseUserRole(args[2])
			if err != nil {
				return console.Usage(cmd, "%v", err)
			}
			return printOperation(a, cmd, c, organizer.Invite,
				organizer.InvitationRequest{Mail: args[1], Role: role, Days: days},
				func(i organizer.Invitation) invitationOutput { return invitationOutput(i) })
		}),
	}
	create.Flags().IntVar(&days, "days", 7, "how long the invitation can be accepted, at most 30")
	c.AddCommand(create, &cobra.Command{
		Use:     "list ORGANIZATION",
		Short:   "List the invitations that have not been answered",
		Example: "  holdfast invitation list acme",
		Args:    cobra.ExactArgs(1),
		RunE:    a.withOrganization(list),
	}, &cobra.Command{
		Use:     "revoke ORGANIZATION MAIL",
		Short:   "Withdraw an invitation",
		Example: "  holdfast invitation revoke acme anna@example.org",
		Args:    cobra.ExactArgs(2),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			if _, err := organizer.RevokeInvitation.Call(
				cmd.Context(),
				c,
				organizer.UserRef{Mail: args[1]},
			); err != nil {
				return err
			}
			return list(cmd, c, args)
		}),
	})
	return c
}

type invitationsOutput organizer.InvitationList

func (o invitationsOutput) Table(w io.Writer) {
	console.Row(w, "MAIL", "ROLE", "UNTIL", "EXPIRED")
	for _, i := range o.Items {
		console.Row(w, i.Mail, i.Role, i.ExpiresAt.Format(time.RFC3339), console.YesNo(i.Expired))
	}
}

type invitationOutput organizer.Invitation

func (o invitationOutput) Table(w io.Writer) {
	invitationsOutput{Items: []organizer.Invitation{organizer.Invitation(o)}}.Table(w)
	if o.NotMailed != "" {
		console.Row(w, "No mail was sent: "+o.NotMailed+". Ask the person to sign in to the dashboard.")
	}
}
