package main

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func (a *app) apiKeyCommand() *cobra.Command {
	c := &cobra.Command{Use: "api-key", Short: "Manage the keys with which an organization's programs sign in"}
	c.AddCommand(&cobra.Command{
		Use:   "create ORGANIZATION NAME ROLE",
		Short: "Create an API key, and print it once",
		Long: `Create an API key, and print it once: the cluster stores only its hash. It has the rights of its role, as in "user set".
Programs send it as "Authorization: Bearer KEY". This program uses it if ` + cli.APIKeyEnv + ` has the key and
` + cli.SiteEnv + ` the address of the site.`,
		Example: "  holdfast api-key create acme web-shop box-office",
		Args:    cobra.ExactArgs(3),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			role, err := holdfast.ParseUserRole(args[2])
			if err != nil {
				return console.Usage(cmd, "%v", err)
			}
			key, err := organizer.CreateAPIKey.Call(
				cmd.Context(),
				c,
				organizer.APIKeyRequest{Name: args[1], Role: role},
			)
			if err != nil {
				return err
			}
			return a.Print(newKeyOutput(key))
		}),
	}, &cobra.Command{
		Use:     "list ORGANIZATION",
		Short:   "List the API keys and their roles",
		Example: "  holdfast api-key list acme",
		Args:    cobra.ExactArgs(1),
		RunE:    a.withOrganization(a.listKeys),
	}, &cobra.Command{
		Use:     "revoke ORGANIZATION NAME",
		Short:   "Make an API key invalid at once",
		Example: "  holdfast api-key revoke acme web-shop",
		Args:    cobra.ExactArgs(2),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			if _, err := organizer.RevokeAPIKey.Call(cmd.Context(), c, organizer.APIKeyRef{Name: args[1]}); err != nil {
				return err
			}
			return a.listKeys(cmd, c, args)
		}),
	})
	return c
}

// withOrganization returns a RunE whose caller acts for the organization in the first argument.
func (a *app) withOrganization(run func(*cobra.Command, organizer.Caller, []string) error) cli.RunFunc {
	return func(cmd *cobra.Command, args []string) error {
		c, err := a.OrganizerOf(cmd, args[0])
		if err != nil {
			return err
		}
		return run(cmd, c, args)
	}
}

func (a *app) listKeys(cmd *cobra.Command, c organizer.Caller, _ []string) error {
	out := keyListOutput{Items: []organizer.APIKey{}}
	for page := (organizer.APIKeyList{Paging: organizer.Paging{HasMore: true}}); page.HasMore; {
		var err error
		if page, err = organizer.ListAPIKeys.Call(
			cmd.Context(),
			c,
			organizer.ListRequest{Cursor: page.NextCursor},
		); err != nil {
			return err
		}
		out.Items = append(out.Items, page.Items...)
	}
	return a.Print(out)
}

type newKeyOutput organizer.APIKey

func (o newKeyOutput) Table(w io.Writer) { console.Row(w, o.Key) }

type keyListOutput struct {
	Items []organizer.APIKey `json:"items"`
}

func (o keyListOutput) Table(w io.Writer) {
	console.Row(w, "NAME", "ROLE", "FINGERPRINT")
	for _, key := range o.Items {
		console.Row(w, key.Name, key.Role, key.Fingerprint)
	}
}
