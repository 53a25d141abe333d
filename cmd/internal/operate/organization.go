package operate

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/organize"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func (a *app) organizationSet() *cobra.Command {
	var given holdfast.Organization
	c := &cobra.Command{
		Use:   "set ORGANIZATION",
		Short: "Change quotas, or the payment accounts that the organization's users may name",
		Long: `Change quotas, or the payment accounts that the organization's users may name in an event. Anything omitted stays as
it is. A quota below what is used takes nothing away: it only refuses more. --rehearsal-visitors 0 forbids
rehearsals. See docs/operating/security.md.`,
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
					limit := *q.Of(&given.Quotas)
					if limit < q.Min {
						return console.Usage(cmd, "--%s must be at least %d", q.Name, q.Min)
					}
					*q.Of(&o.Quotas) = cmp.Or(limit, holdfast.QuotaZero)
				}
			}
			if err := admin.Of(c).PutOrganization(cmd.Context(), o); err != nil {
				return err
			}
			return organize.Print(a.App, cmd, o.Name, organizer.ListQuotas, organizer.ListRequest{})
		}),
	}
	c.Flags().StringSliceVar(&given.PaymentAccounts, "payment-accounts", nil,
		"all its accounts at the payment provider")
	for _, q := range holdfast.AllQuotas() {
		c.Flags().Int64Var(q.Of(&given.Quotas), q.Name, q.Default, "quota of "+strings.ReplaceAll(q.Name, "-", " "))
	}
	return c
}
