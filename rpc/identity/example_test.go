package identity_test

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This example connects a client to a cluster that uses TLS certificates.
func ExampleIdentity_ClientCredentials() {
	dir, err := os.MkdirTemp("", "")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	// Create a CA and a certificate. An operator normally does this once, with "holdfast ca init" and "holdfast
	// ca issue edge shop".
	issuer, err := ca.Create(dir, "tickets.example.org")
	if err != nil {
		panic(err)
	}
	folder := filepath.Join(dir, "edge-shop")
	if _, err := issuer.Issue(identity.Edge, "shop", folder, time.Hour); err != nil {
		panic(err)
	}

	own, err := identity.Load(folder, nil)
	if err != nil {
		panic(err)
	}
	defer own.Close()
	c, err := client.New([]string{"10.0.0.1:7400"}, client.WithCredentials(own.ClientCredentials()))
	if err != nil {
		panic(err)
	}
	defer c.Close()
	fmt.Println(own.Name())
	// Output: spiffe://tickets.example.org/edge/shop
}
