package main

import (
	"cmp"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/officehttp"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This file has the commands for an organization's users, who sign in at a frontend instead of using a certificate.

func (a *app) userCommand() *cobra.Command {
	c := &cobra.Command{Use: "user", Short: "Manage the people who work for an organization"}
	c.AddCommand(a.userSet(), a.userRemove(), a.userList(), a.userLink())
	return c
}

type userList struct {
	Items []holdfast.User `json:"items"`
}

func (l userList) Table(w io.Writer) {
	console.Row(w, "ORGANIZATION", "MAIL", "ROLE")
	for _, u := range l.Items {
		console.Row(w, u.Organization, u.Mail, u.Role)
	}
}

func (a *app) userSet() *cobra.Command {
	return &cobra.Command{
		Use:   "set ORGANIZATION MAIL ROLE",
		Short: "Add a user, or change the role",
		Long: `Add a user to an organization, or change the role. The organization exists as soon as it has a user. Roles:

  owner       everything
  box-office  sell, block and release seats, refund
  check-in    check tickets at the entrance
  viewer      read figures
  support     help buyers: read orders, refund
  auditor     read everything, payments and the audit log included

docs/reference/permissions.md lists what each role may do.`,
		Example: "  holdfast user set acme anna@example.org owner",
		Args:    cobra.ExactArgs(3),
		RunE: func(cmd *cobra.Command, args []string) error {
			role, err := holdfast.ParseUserRole(args[2])
			if err != nil {
				return console.Usage(cmd, "%v", err)
			}
			return a.putUser(cmd, holdfast.User{Organization: args[0], Mail: args[1], Role: role})
		},
	}
}

func (a *app) userRemove() *cobra.Command {
	return &cobra.Command{
		Use:     "remove ORGANIZATION MAIL",
		Short:   "Remove a user",
		Long:    "Remove a user from an organization. A person who is signed in loses access at once.",
		Example: "  holdfast user remove acme anna@example.org",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.putUser(cmd, holdfast.User{Organization: args[0], Mail: args[1]})
		},
	}
}

func (a *app) userLink() *cobra.Command {
	var secretFile string
	var life time.Duration
	c := &cobra.Command{
		Use:   "link [URL] [MAIL]",
		Short: "Print a link that signs a user in to the dashboard",
		Long: `Print a link that signs a user in to the dashboard of the frontend at URL. Use it on a site that has neither a mail
server nor a sign-in provider. Until it expires, the link is as good as a password. The user needs a role: see user set.
In a cluster with certificates, --identity must be that of an operator. With the folder of "holdfast serve", URL is
not needed, and MAIL only if there are several owners.`,
		Example: "  holdfast user link\n  holdfast user link https://tickets.example.org anna@example.org --secret-file /etc/holdfast/secret",
		Args:    cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if life <= 0 || life > identity.StaffTokenLife {
				return console.Usage(cmd, "--valid must be above 0 and at most 24h")
			}
			site, address, err := a.linkTarget(cmd, args)
			if err != nil {
				return err
			}
			secrets, err := clustersecret.Read(secretFile, nil)
			if err != nil {
				return err
			}
			self, err := a.OpenIdentity(nil)
			if err != nil {
				return err
			}
			link, err := officehttp.DashboardLink(secrets, self, site, address, life)
			if err != nil {
				return err
			}
			return a.Print(linkOutput{link})
		},
	}
	c.Flags().
		StringVar(&secretFile, "secret-file", "", "the frontends' secret file; without it from "+clustersecret.Env)
	c.Flags().DurationVar(&life, "valid", 15*time.Minute, "how long the link can be used")
	return c
}

// linkTarget returns the site and the mail address for "user link".
func (a *app) linkTarget(cmd *cobra.Command, args []string) (site, address string, err error) {
	switch {
	case len(args) == 2:
		return args[0], args[1], nil
	case a.Served == nil:
		return "", "", console.Usage(cmd, "give URL and MAIL, or the folder of holdfast serve with --data-dir")
	case len(args) == 1 && !strings.Contains(args[0], "://"):
		return a.Served.PublicURL, args[0], nil
	}
	c, err := a.Connect()
	if err != nil {
		return "", "", err
	}
	users, err := conn.AskDirectory(cmd.Context(), c, query.Users, query.UsersRequest{})
	if err != nil {
		return "", "", err
	}
	if address = onlyOwner(users); address == "" {
		return "", "", console.Usage(
			cmd,
			`the shop does not have exactly one owner: give a MAIL of "holdfast user list"`,
		)
	}
	return cmp.Or(strings.Join(args, ""), a.Served.PublicURL), address, nil
}

// onlyOwner returns the mail address of the owner among users, or "" if there is none or several.
func onlyOwner(users []holdfast.User) (address string) {
	for _, u := range users {
		if u.Role == holdfast.RoleOwner && !apikey.Is(u.Mail) {
			if address != "" && address != u.Mail {
				return ""
			}
			address = u.Mail
		}
	}
	return address
}

type linkOutput struct {
	URL string `json:"url"`
}

func (o linkOutput) Table(w io.Writer) { console.Row(w, o.URL) }

func (a *app) putUser(cmd *cobra.Command, u holdfast.User) error {
	c, err := a.OrganizerOf(cmd, u.Organization)
	switch {
	case err != nil:
	case u.Role == holdfast.NoRole:
		_, err = organizer.RemoveUser.Call(cmd.Context(), c, organizer.UserRef{Mail: u.Mail})
	default:
		_, err = organizer.PutUser.Call(cmd.Context(), c, organizer.UserRequest{Mail: u.Mail, Role: u.Role})
	}
	if err != nil {
		return err
	}
	return a.listUsers(cmd, u.Organization)
}

func (a *app) userList() *cobra.Command {
	return &cobra.Command{
		Use:     "list [ORGANIZATION]",
		Short:   "List users and their roles",
		Example: "  holdfast user list acme",
		Args:    cobra.MaximumNArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.listUsers(cmd, strings.Join(args, "")) },
	}
}

func (a *app) listUsers(cmd *cobra.Command, organization string) error {
	c, err := a.OrganizerOf(cmd, organization)
	if err != nil {
		return err
	}
	out := userList{Items: []holdfast.User{}}
	for page := (organizer.UserList{Paging: organizer.Paging{HasMore: true}}); page.HasMore; {
		request := organizer.ListRequest{Cursor: page.NextCursor, Limit: 200}
		if page, err = organizer.ListUsers.Call(cmd.Context(), c, request); err != nil {
			return err
		}
		out.Items = append(out.Items, page.Items...)
	}
	return a.Print(out)
}
