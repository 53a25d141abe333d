package cli

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
)

// AddMasterKeysFlag adds the flag with which an operator gives Organizer the keys to buyers' data.
func AddMasterKeysFlag(c *cobra.Command) *string {
	return c.Flags().String("master-keys-file", os.Getenv(MasterKeysEnv),
		"file with the master keys, for names and addresses; also from "+MasterKeysEnv+"; not needed after holdfast login")
}

// OpenVault returns a vault with the keys of AddMasterKeysFlag, or nil if cmd has none.
func OpenVault(cmd *cobra.Command, c *client.Client) (*person.Vault, error) {
	path, _ := cmd.Flags().GetString("master-keys-file") // empty if there is no such flag
	if path == "" {
		return nil, nil
	}
	masters, err := person.ReadMasterKeys(path)
	if err != nil {
		return nil, err
	}
	// What a command encrypts with another file's keys, no frontend can read. If the nodes are down, the command fails anyway.
	inUse, _ := person.StoreOf(c).MasterKeysInUse(cmd.Context())
	if len(inUse) > 0 && len(masters.Missing(inUse)) == len(inUse) {
		return nil, console.Usage(cmd, "--master-keys-file: %s has none of the master keys that this site uses: "+
			"give the file of its frontends", path)
	}
	return person.NewVault(masters, person.StoreOf(c)), nil
}

// AddSecretFlags adds the flags with which an operator gives Organizer what ticket codes and links need.
func AddSecretFlags(c *cobra.Command) (secretFile, publicURL *string) {
	secretFile = c.Flags().String("secret-file", "",
		"file with the secrets of the frontends; without it they come from "+clustersecret.Env)
	return secretFile, c.Flags().String("public-url", "",
		"URL of the frontends, for the link; without it only the path is printed")
}

// Organizer returns the caller of organizers' operations. After "holdfast login" it sends them to the site, which has
// the secrets. An operator runs them in this process, with the secrets that the flags of AddMasterKeysFlag and
// AddSecretFlags name, if cmd has them. For the shop of "holdfast serve", UseServeDir has set those flags.
// organization is the one that calls without an event are for; it may be empty.
func (a *App) Organizer(cmd *cobra.Command, organization string) (organizer.Caller, error) {
	flag := func(name string) string {
		value, _ := cmd.Flags().GetString(name) // empty if there is no such flag
		return value
	}
	if s, err := a.Session(); err != nil {
		return nil, err
	} else if s != nil {
		return &organizer.Client{
			URL:          s.Site,
			Token:        s.Session.Session,
			Organization: cmp.Or(organization, s.Organization),
		}, nil
	}
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	cfg := operation.Config{DataClient: c, Members: a.Endpoints, PublicURL: strings.TrimSuffix(flag("public-url"), "/")}
	cfg.Brands = brand.NewCache(c, brand.Theme{})
	if cfg.Vault, err = OpenVault(cmd, c); err != nil {
		return nil, err
	}
	if a.CompleteOperations != nil {
		if err := a.CompleteOperations(&cfg); err != nil {
			return nil, err
		}
	}
	if f := cmd.Flags().Lookup("secret-file"); f != nil && f.Value.String()+os.Getenv(clustersecret.Env) != "" {
		secrets, err := clustersecret.Read(f.Value.String(), slog.New(slog.DiscardHandler))
		if err != nil {
			return nil, err
		}
		cfg.OrderPath = secrets.StaffOrderPath
		cfg.PaymentLinkPath = secrets.PaymentLinkPath
		cfg.LeaveListPath = secrets.LeaveListPath
		cfg.Signer = func(ctx context.Context) (*ticketcode.Signer, error) { return secrets.TicketSigner(ctx, c) }
	}
	return operation.New(cfg).AsOperator(organization), nil // it opens no clients, and so needs no Close
}
