package organize

import (
	"cmp"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// This file has what the commands for an organization's keys, invitations, profile, translations, webhooks and quotas
// need beyond their rows.

func init() {
	screen(func(w io.Writer, key organizer.APIKey) { console.Row(w, key.Key) })
	screen(drawInvitation)
	screen(drawWebhook)
	screen(drawWebhooks)
	screen(drawQuotas)
}

func profileSet(a *cli.App) *command {
	c, in := fromRow(a, organizer.UpdateProfile)
	return c.before(func() error {
		logo := c.Flags().Lookup("logo")
		in.RemoveLogo = logo.Changed && logo.Value.String() == ""
		return nil
	})
}

func profileTestEmail(a *cli.App) *command {
	c, in := fromRow(a, organizer.SendTestEmail)
	c.run = func() error {
		test, err := call(c, organizer.SendTestEmail, *in)
		if err != nil {
			return err
		}
		return c.printCheck(test, test.Sent, "the email was not sent")
	}
	return c
}

func userSet(a *cli.App) *command {
	c, in := fromRow(a, organizer.PutUser)
	c.run = func() error {
		change, err := call(c, organizer.PutUser, *in)
		if err != nil {
			return err
		}
		if change.Invitation != nil {
			a.Progress("%s is invited, and has the role after accepting.", change.Email)
			return c.printAs(organizer.Invite.Row, *change.Invitation)
		}
		return printResult(c, organizer.ListUsers, organizer.ListRequest{})
	}
	return c
}

func translationSet(a *cli.App) *command {
	c, in := fromRow(a, organizer.UpdateTranslations)
	return c.before(func() error {
		for pair := range slices.Chunk(c.args[2:], 2) {
			if len(pair) < 2 {
				return c.usage("the last original has no translation")
			}
			in.Items = append(in.Items, organizer.Translation{Original: pair[0], Text: pair[1]})
		}
		return nil
	})
}

func drawInvitation(w io.Writer, i organizer.Invitation) {
	drawTable(w, columnsOf(organizer.ListInvitations.Row), reflect.ValueOf([]organizer.Invitation{i}))
	if i.NotEmailed != "" {
		console.Row(w, "No email was sent: "+i.NotEmailed+". Ask the person to sign in to the dashboard.")
	}
}

func drawWebhook(w io.Writer, o organizer.Webhook) {
	console.Row(w, "webhook", o.ID)
	console.Row(w, "url", o.URL)
	if o.Secret != "" {
		console.Row(w, "secret", o.Secret)
	}
}

func drawWebhooks(w io.Writer, o organizer.WebhookList) {
	console.Row(w, "WEBHOOK", "URL", "TOPICS", "PERSONAL DATA", "FAILED", "MADE BY", "LAST USED")
	for _, h := range o.Items {
		console.Row(w, h.ID, h.URL, cmp.Or(strings.Join(h.Topics, ","), "all"), console.YesNo(h.PersonalData), h.Failed,
			h.MadeBy, formatTime(h.LastUsedAt))
	}
}

func drawQuotas(w io.Writer, l organizer.OrganizationList) {
	console.Row(w, "ORGANIZATION", "QUOTA", "USED", "LIMIT")
	for _, o := range l.Items {
		for _, q := range o.Quotas {
			var used any = "-"
			if q.Used != nil {
				used = *q.Used
			}
			console.Row(w, o.Name, q.Name, used, q.Limit)
		}
		if len(o.PaymentAccounts) > 0 {
			console.Row(w, o.Name, "payment-accounts", "-", strings.Join(o.PaymentAccounts, ","))
		}
	}
}
