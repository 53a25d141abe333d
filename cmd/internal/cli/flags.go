package cli

import (
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

const (
	// EndpointDefault is the default client address of a node.
	EndpointDefault = "127.0.0.1:7400"
	// IdentityEnv is the environment variable with the default of --identity.
	IdentityEnv = "HOLDFAST_IDENTITY"
)

// AddFlags gives root and all its subcommands the flags that set the fields of a.
func (a *App) AddFlags(root *cobra.Command) {
	flags := root.PersistentFlags()
	flags.StringVarP(&a.Format, "output", "o", console.FormatTable, "output format: table or json")
	flags.StringSliceVar(&a.Endpoints, "endpoints", endpointsFromEnv(),
		"client addresses of the cluster's nodes; also from "+console.EndpointsEnv)
	flags.StringVar(&a.IdentityDir, "identity", os.Getenv(IdentityEnv),
		"directory with the mTLS certificate: see holdfast ca; also from "+IdentityEnv)
	flags.DurationVar(&a.Timeout, "timeout", client.TimeoutDefault, "timeout per request")
}

func endpointsFromEnv() []string {
	if list := os.Getenv(console.EndpointsEnv); list != "" {
		return strings.Split(list, ",")
	}
	return []string{EndpointDefault}
}
