package main

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func (a *app) organizationCommand() *cobra.Command {
	c := &cobra.Command{Use: "organization", Short: "Show and change the quotas and payment accounts of organizations"}
	c.AddCommand(a.organizationList(), a.organizationSet())
	return c
}

type organizationList struct {
	Items []organizationOutput `json:"items"`
}

type organizationOutput struct {
	Name            string        `json:"name"`
	PaymentAccounts []string      `json:"payment_accounts"`
	Quotas          []quotaOutput `json:"quotas"`
}

type quotaOutput struct {
	Name  string `json:"name"`
	Used  *int64 `json:"used,omitempty"` // absent for a rate
	Limit int64  `json:"limit"`
}

func (l organizationList) Table(w io.Writer) {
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

func (a *app) organizationList() *cobra.Command {
	return &cobra.Command{
		Use:     "list [ORGANIZATION]",
		Short:   "List quotas, how much of them is used, and payment accounts",
		Example: "  holdfast organization list acme",
		Args:    cobra.MaximumNArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			return a.listOrganizations(cmd, c, strings.Join(args, ""))
		}),
	}
}

func (a *app) listOrganizations(cmd *cobra.Command, c *client.Client, name string) error {
	all, err := admin.Of(c).Organizations(cmd.Context(), name)
	if err != nil {
		return err
	}
	list := organizationList{Items: []organizationOutput{}}
	for _, usage := range all {
		o, limits := usage.Organization, usage.Organization.Quotas.WithDefaults()
		out := organizationOutput{Name: o.Name, PaymentAccounts: append([]string{}, o.PaymentAccounts...)}
		for _, q := range holdfast.AllQuotas() {
			used := q.Of(&usage.Used)
			if used == &usage.Used.CommandsRate {
				used = nil
			}
			out.Quotas = append(out.Quotas, quotaOutput{Name: q.Name, Used: used, Limit: *q.Of(&limits)})
		}
		list.Items = append(list.Items, out)
	}
	return a.Print(list)
}

func (a *app) organizationSet() *cobra.Command {
	var given holdfast.Organization
	c := &cobra.Command{
		Use:   "set ORGANIZATION",
		Short: "Change quotas, or the payment accounts that the organization's users may name",
		Long: `Change quotas, or the payment accounts that the organization's users may name in an event. What no flag names stays as
it is. A quota below what is used takes nothing away: it only refuses more. See docs/operating/security.md.`,
		Example: "  holdfast organization set acme --payment-accounts acct_1Abc --seats 5000000",
		Args:    cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			if args[0] == "" {
				return console.Usage(cmd, "the name of the organization is empty")
			}
			current, err := admin.Of(c).Organizations(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			o := holdfast.Organization{Name: args[0]}
			if len(current) > 0 {
				o = current[0].Organization
			}
			if cmd.Flags().Changed("payment-accounts") {
				o.PaymentAccounts = given.PaymentAccounts
			}
			for _, q := range holdfast.AllQuotas() {
				if cmd.Flags().Changed(q.Name) {
					if *q.Of(&o.Quotas) = *q.Of(&given.Quotas); *q.Of(&o.Quotas) < 1 {
						return console.Usage(cmd, "--%s must be at least 1", q.Name)
					}
				}
			}
			if err := admin.Of(c).PutOrganization(cmd.Context(), o); err != nil {
				return err
			}
			return a.listOrganizations(cmd, c, o.Name)
		}),
	}
	c.Flags().
		StringSliceVar(&given.PaymentAccounts, "payment-accounts", nil, "all its accounts at the payment provider")
	for _, q := range holdfast.AllQuotas() {
		c.Flags().Int64Var(q.Of(&given.Quotas), q.Name, q.Default, "quota of "+strings.ReplaceAll(q.Name, "-", " "))
	}
	return c
}
