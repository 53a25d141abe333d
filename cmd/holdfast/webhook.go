package main

import (
	"cmp"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func (a *app) webhookCommand() *cobra.Command {
	c := &cobra.Command{Use: "webhook", Short: "Manage the addresses that are told of an organization's orders"}
	list := func(cmd *cobra.Command, c organizer.Caller, _ []string) error {
		return printOperation(a, cmd, c, organizer.ListWebhooks, organizer.None{},
			func(l organizer.WebhookList) webhooksOutput { return webhooksOutput(l) })
	}
	show := func(w organizer.Webhook) webhookOutput { return webhookOutput(w) }
	var settings organizer.WebhookSettings
	create, set := &cobra.Command{
		Use:   "create ORGANIZATION URL",
		Short: "Add a webhook, and print its signing secret once",
		Long: `Add a webhook, and print its signing secret once. It gets the orders of each event whose file has "notify: true".
docs/developers/notifications.md describes the requests.`,
		Example: "  holdfast webhook create acme https://shop.example.org/hooks --topics paid,refunded",
		Args:    cobra.ExactArgs(2),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			settings.URL = args[1]
			return printOperation(a, cmd, c, organizer.CreateWebhook, settings, show)
		}),
	}, &cobra.Command{
		Use:     "set ORGANIZATION WEBHOOK URL",
		Short:   "Replace a webhook's settings; its secret stays",
		Example: "  holdfast webhook set acme wh_k3j4h5m6n7p2 https://shop.example.org/hooks",
		Args:    cobra.ExactArgs(3),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			settings.URL = args[2]
			return printOperation(a, cmd, c, organizer.UpdateWebhook,
				organizer.WebhookUpdate{Webhook: args[1], WebhookSettings: settings}, show)
		}),
	}
	for _, c := range []*cobra.Command{create, set} {
		c.Flags().StringSliceVar(&settings.Topics, "topics", nil, "the topics, such as paid; without any it gets all")
		c.Flags().
			BoolVar(&settings.PersonalData, "personal-data", false, "send the buyer's name, address and answers too")
	}
	resend := &cobra.Command{
		Use:     "resend ORGANIZATION WEBHOOK DELIVERY",
		Short:   "Send a delivery again, with the order as it is now",
		Example: "  holdfast webhook resend acme wh_k3j4h5m6n7p2 msg_6f0c1d2e3a4b5c6d7e8f90a1b2c3d4e5",
		Args:    cobra.ExactArgs(3),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			return printOperation(
				a,
				cmd,
				c,
				organizer.Redeliver,
				organizer.DeliveryRef{Webhook: args[1], Delivery: args[2]},
				func(d organizer.Delivery) deliveriesOutput { return deliveriesOutput{Items: []organizer.Delivery{d}} },
			)
		}),
	}
	cli.AddMasterKeysFlag(resend)
	c.AddCommand(create, set, resend, &cobra.Command{
		Use:     "list ORGANIZATION",
		Short:   "List the webhooks",
		Example: "  holdfast webhook list acme",
		Args:    cobra.ExactArgs(1),
		RunE:    a.withOrganization(list),
	}, &cobra.Command{
		Use:     "delete ORGANIZATION WEBHOOK",
		Short:   "Delete a webhook and its deliveries",
		Example: "  holdfast webhook delete acme wh_k3j4h5m6n7p2",
		Args:    cobra.ExactArgs(2),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			if _, err := organizer.DeleteWebhook.Call(
				cmd.Context(),
				c,
				organizer.WebhookRef{Webhook: args[1]},
			); err != nil {
				return err
			}
			return list(cmd, c, args)
		}),
	}, &cobra.Command{
		Use:     "deliveries ORGANIZATION WEBHOOK",
		Short:   "List a webhook's latest deliveries",
		Example: "  holdfast webhook deliveries acme wh_k3j4h5m6n7p2",
		Args:    cobra.ExactArgs(2),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			return printOperation(a, cmd, c, organizer.ListDeliveries, organizer.WebhookRef{Webhook: args[1]},
				func(l organizer.DeliveryList) deliveriesOutput { return deliveriesOutput(l) })
		}),
	})
	return c
}

type webhooksOutput organizer.WebhookList

func (o webhooksOutput) Table(w io.Writer) {
	console.Row(w, "WEBHOOK", "URL", "TOPICS", "PERSONAL DATA", "FAILED")
	for _, h := range o.Items {
		console.Row(w, h.ID, h.URL, cmp.Or(strings.Join(h.Topics, ","), "all"), console.YesNo(h.PersonalData), h.Failed)
	}
}

type webhookOutput organizer.Webhook

func (o webhookOutput) Table(w io.Writer) {
	console.Row(w, "webhook", o.ID)
	console.Row(w, "url", o.URL)
	if o.Secret != "" {
		console.Row(w, "secret", o.Secret)
	}
}

type deliveriesOutput organizer.DeliveryList

func (o deliveriesOutput) Table(w io.Writer) {
	console.Row(w, "DELIVERY", "TIME", "TOPIC", "EVENT", "ORDER", "DELIVERED", "RESULT", "TRIES")
	for _, d := range o.Items {
		console.Row(
			w,
			d.ID,
			d.At.Format(time.RFC3339),
			d.Topic,
			d.Event,
			d.Code,
			console.YesNo(d.Delivered),
			d.Result,
			d.Tries,
		)
	}
}
