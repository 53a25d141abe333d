package organize

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/login"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func loginCommand(a *cli.App) *cobra.Command {
	var mail, organization string
	c := &cobra.Command{
		Use:   "login SITE",
		Short: "Sign in as a user of an organization",
		Long: `Sign in as a user of an organization: in a browser, or with --email by a code that is emailed to you. For 12 hours, the
organizers' commands then go to the site, with the rights of your role, unless --endpoints or --identity is given. The
operators' commands, such as cluster and backup, always need a certificate.

The session is in ` + "`~/.config/holdfast/session.json`" + `, or where ` + cli.SessionFileEnv + ` says. "holdfast logout" ends it.`,
		Example: `  holdfast login https://tickets.example.org
  holdfast login https://tickets.example.org --email anna@example.org`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			site := login.Site{URL: strings.TrimSuffix(args[0], "/")}
			if err := site.Check(); err != nil {
				return console.Usage(cmd, "%v", err)
			}
			session, err := signIn(a, cmd, site, mail)
			if err != nil {
				return signInError(err)
			}
			switch {
			case organization != "":
			case len(session.Roles) == 0:
				return console.Usage(cmd, "you have no role yet: accept your invitation in the dashboard first")
			case len(session.Roles) == 1:
				organization = session.Roles[0].Organization
			default:
				return console.Usage(cmd, "you work for several organizations; name one with --organization: %s",
					organizations(session.Roles))
			}
			if err := cli.SaveSession(cli.SavedSession{Session: session, Organization: organization}); err != nil {
				return err
			}
			return a.Print(userList{session.Roles})
		},
	}
	c.Flags().StringVar(&mail, "email", "", "your email address, to get a code instead of using a browser")
	c.Flags().StringVar(&organization, "organization", "", "the organization to work for, if there are several")
	return c
}

type userList struct {
	Items []holdfast.User `json:"items"`
}

func (l userList) Table(w io.Writer) {
	console.Row(w, "ORGANIZATION", "EMAIL", "ROLE")
	for _, u := range l.Items {
		console.Row(w, u.Organization, u.Email, u.Role)
	}
}

func organizations(roles []holdfast.User) string {
	var names []string
	for _, r := range roles {
		names = append(names, r.Organization)
	}
	return strings.Join(names, ", ")
}

// signInError converts a frontend's refusal of a sign-in to an error of kind holdfast.Denied, so that the command exits
// with exitDenied.
func signInError(err error) error {
	if refused := (*login.Error)(nil); errors.As(err, &refused) {
		return &holdfast.Error{Kind: holdfast.Denied, Op: "login", Message: refused.Message}
	}
	return err
}

func signIn(a *cli.App, cmd *cobra.Command, site login.Site, mail string) (login.Session, error) {
	ctx := cmd.Context()
	if mail != "" {
		state, err := site.BeginEmail(ctx, mail)
		if err != nil {
			return login.Session{}, err
		}
		a.Progress("If %s works for an organization here, it gets a code now. Enter the code:", mail)
		code, err := cli.ReadLine(cmd.InOrStdin())
		if err != nil {
			return login.Session{}, err
		}
		return site.FinishEmail(ctx, state, code)
	}
	device, err := site.BeginDevice(ctx)
	if err != nil {
		return login.Session{}, err
	}
	if device.DirectURL != "" {
		a.Progress("Open %s and confirm the code %s.", device.DirectURL, device.Code)
	} else {
		a.Progress("Open %s and enter the code %s.", device.URL, device.Code)
	}
	return site.FinishDevice(ctx, device)
}

func logoutCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "logout",
		Short: "End the session of holdfast login, and every copy of it",
		Long: `End the session of "holdfast login" at the site, so that no copy of it works any more, and delete its file. If the
site does not answer, the file stays, so that you can try again.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return signOut(cmd.Context()) },
	}
}

func signOut(ctx context.Context) error {
	path, err := cli.SessionFile()
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var saved cli.SavedSession
	if json.Unmarshal(text, &saved) == nil && time.Now().UnixMilli() < saved.ExpiresMs {
		if err := (login.Site{URL: saved.Site}).SignOut(ctx, saved.Session); err != nil {
			return fmt.Errorf("the session is still valid: try again, or delete %s to forget it here: %w", path, err)
		}
	}
	return os.Remove(path)
}
