package cli

import (
	"cmp"
	"os"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/cmd/internal/settings"
)

// UseServeDir points a command at the shop of "holdfast serve", as its operator. named is the folder that the user gave.
// If it is empty, the default folder is used if it exists and the user has not signed in with "holdfast login". With
// --endpoints or --identity, no folder is used.
func (a *App) UseServeDir(cmd *cobra.Command, named string) error {
	if a.ConnectDirectly {
		return nil
	}
	if session, err := a.Session(); named == "" && (session != nil || err != nil) {
		return nil
	}
	dir := cmp.Or(servedir.Dir(named), servedir.Default)
	state, err := dir.State()
	switch {
	case named == "" && (err != nil || state.ClientAddress == ""):
		return nil
	case err != nil:
		return console.Usage(cmd, "--data-dir: %v", err)
	case state.ClientAddress == "" && cmd.Flags().Changed("data-dir"):
		return console.Usage(cmd, `--data-dir: "holdfast serve" has never run in %s`, dir)
	case state.ClientAddress == "":
		return nil // the environment may name the folder of "node run"
	}
	a.Served = &state
	a.ConnectDirectly = true
	a.Endpoints = []string{state.ClientAddress}
	a.IdentityDir = dir.Identity(dir.CommandRole())
	// The provider's key and address belong together: use them only if the command needs a provider and names no other.
	provider := cmd.Flags().Lookup("payments")
	ownProvider := provider == nil || provider.Changed && provider.Value.String() != state.Flags["payments"]
	for name, value := range state.Flags {
		f := cmd.Flags().Lookup(name)
		if f == nil || f.Changed || os.Getenv(settings.Variable(name)) != "" ||
			ownProvider && name != "secret-file" && name != "master-keys-file" {
			continue
		}
		if err := f.Value.Set(value); err != nil {
			return console.Usage(cmd, "--data-dir: %s has an invalid %s", dir, name)
		}
	}
	return nil
}
