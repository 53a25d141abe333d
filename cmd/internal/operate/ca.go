package operate

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func (a *app) caCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "ca",
		Short: "Issue mTLS certificates to nodes, frontends and operators",
		Long: `Issue mTLS certificates to nodes, frontends and operators, from a CA in a folder: for development and small sites.
Certificates of step-ca, cert-manager or SPIRE work as well; see docs/operating/security.md.`,
	}
	var dir string
	c.PersistentFlags().StringVar(&dir, "dir", "ca",
		"CA directory; keep it off the servers; with holdfast serve, that of its data folder")
	c.AddCommand(a.caInit(&dir), a.caIssue(&dir), a.caList(&dir), a.caRevoke(&dir), a.caRotate(&dir))
	for _, sub := range c.Commands() {
		if sub.Name() != "init" {
			sub.PreRun = func(cmd *cobra.Command, _ []string) { dir = a.caDir(cmd, dir) }
		}
	}
	return c
}

// caDir returns dir, the value of --dir, unless the command works on the data folder of "holdfast serve". A data folder
// that the user has not named does not replace a CA in dir.
func (a *app) caDir(cmd *cobra.Command, dir string) string {
	if a.Served == nil || cmd.Flags().Changed("dir") {
		return dir
	}
	named := servedir.Dir(cmd.Flag("data-dir").Value.String())
	if _, err := os.Stat(dir); err == nil && named == "" {
		return dir
	}
	return cmp.Or(named, servedir.Default).Path(servedir.CA)
}

// certificateOutput is one certificate, as "ca issue" and "ca list" print it.
type certificateOutput struct {
	Serial  string        `json:"serial"`
	Name    string        `json:"name"`
	Expires time.Time     `json:"expires_at"`
	Revoked bool          `json:"revoked"`
	Key     ca.SigningKey `json:"signing_key"`
	Dir     string        `json:"dir,omitempty"`
}

type certificateList struct {
	Certificates []certificateOutput `json:"certificates"`
}

func (l certificateList) Table(w io.Writer) {
	console.Row(w, "NAME", "EXPIRES", "REVOKED", "SIGNING KEY", "SERIAL")
	for _, c := range l.Certificates {
		console.Row(w, c.Name, c.Expires.Format(time.DateTime), console.YesNo(c.Revoked), c.Key, c.Serial)
	}
}

func (a *app) caInit(dir *string) *cobra.Command {
	var cluster string
	c := &cobra.Command{
		Use:     "init --cluster NAME",
		Short:   "Create a cluster's certificate authority (CA)",
		Example: "  holdfast ca init --cluster tickets.example.org",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := ca.Create(*dir, cluster); err != nil {
				return console.Usage(cmd, "%v", err)
			}
			a.Progress("created %s; next: holdfast ca issue member NAME", filepath.Join(*dir, identity.CAFile))
			return nil
		},
	}
	c.Flags().StringVar(&cluster, "cluster", "",
		"name of the cluster, part of every certificate, such as tickets.example.org; required")
	return c
}

func (a *app) caIssue(dir *string) *cobra.Command {
	var out string
	var days int
	c := &cobra.Command{
		Use:   "issue ROLE NAME",
		Short: "Issue a certificate, as a folder for --identity",
		Long: `Issue a certificate, as a folder for --identity. Roles:

  member      a node; NAME is the node's --name
  edge        a frontend for buyers, which delegates payments
  payment     a frontend with the payment provider's secret key
  operator    the command line and automation: full access
  monitor     Prometheus: may only read metrics

Running programs read their folder again when it changes: to renew a certificate, issue it again and replace the files.`,
		Example: "  holdfast ca issue member n1\n  holdfast ca issue operator anna --days 7",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			issuer, err := ca.Open(*dir)
			if err != nil {
				return err
			}
			out = cmp.Or(out, filepath.Join(*dir, args[0]+"-"+args[1]))
			cert, err := issuer.Issue(identity.Role(args[0]), args[1], out, time.Duration(days)*24*time.Hour)
			if err != nil {
				return console.Usage(cmd, "%v", err)
			}
			return a.Print(certificateList{
				[]certificateOutput{
					{
						Serial:  cert.SerialNumber.Text(16),
						Name:    cert.URIs[0].String(),
						Expires: cert.NotAfter.UTC(),
						Key:     ca.CurrentKey,
						Dir:     out,
					},
				},
			})
		},
	}
	c.Flags().StringVar(&out, "out", "", "folder to write; default: ROLE-NAME in the CA directory")
	c.Flags().IntVar(&days, "days", 90, "how long the certificate is valid")
	return c
}

func (a *app) caList(dir *string) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the issued certificates",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			issuer, err := ca.Open(*dir)
			if err != nil {
				return err
			}
			issued, err := issuer.List()
			if err != nil {
				return err
			}
			list := certificateList{Certificates: []certificateOutput{}}
			for _, c := range issued {
				list.Certificates = append(list.Certificates, certificateOutput{
					Serial:  c.Serial,
					Name:    c.Name,
					Expires: c.Expires,
					Revoked: c.Revoked,
					Key:     c.Key,
				})
			}
			return a.Print(list)
		},
	}
}

func (a *app) caRevoke(dir *string) *cobra.Command {
	return &cobra.Command{
		Use:   "revoke SERIAL",
		Short: "Revoke a certificate",
		Long: `Revoke a certificate, and all others for the same key. Copy the file revoked.crl from the CA directory into
the --identity folder of every program: within two seconds, each closes the connections of the revoked program and accepts
no new ones.`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			issuer, err := ca.Open(*dir)
			if err != nil {
				return err
			}
			issued, err := issuer.List()
			if err != nil {
				return err
			}
			for _, c := range issued {
				if strings.EqualFold(c.Serial, strings.TrimLeft(args[0], "0")) {
					a.Progress("revoking the certificate of %s, which expires %s",
						c.Name, c.Expires.Format(time.DateOnly))
				}
			}
			if err := issuer.Revoke(args[0]); err != nil {
				return console.Usage(cmd, "%v", err)
			}
			a.Progress("revoked; now copy %s to the --identity folder of every program",
				filepath.Join(*dir, identity.RevokedFile))
			return nil
		},
	}
}

func (a *app) caRotate(dir *string) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the CA key in three steps",
		Long: `Rotate the CA key in three steps. Each call does the next step, and says what every program needs before
the call after it. Sales are not interrupted. The third step deletes the old key, and is refused while a program has a valid
certificate of that key only.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			issuer, err := ca.Open(*dir)
			if err != nil {
				return err
			}
			stranded, err := issuer.Stranded()
			if err != nil {
				return err
			}
			if names := strings.Join(stranded, ", "); names != "" && !yes {
				return console.Usage(cmd, "step 3 deletes the old key, which would lock out %s; nothing was changed: "+
					"issue these certificates again or revoke them, or add --yes", names)
			} else if names != "" {
				a.Progress("locking out %s", names)
			}
			step, err := issuer.Rotate()
			if err != nil {
				return err
			}
			next := []string{
				"Step 1 of 3: there is a new key, which signs nothing yet. Copy %s to every program, then run this again.",
				"Step 2 of 3: the new key signs. Issue all certificates again, replace the files of every program, then run this again.",
				"Step 3 of 3: the old key is deleted. Copy %s to every program.",
			}[step-1]
			a.Progress(strings.ReplaceAll(next, "%s", filepath.Join(*dir, identity.CAFile)))
			return nil
		},
	}
	c.Flags().BoolVar(&yes, "yes", false, "delete the old key even if some certificates have not been reissued")
	return c
}
