package clustersecret

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// TicketSigner returns the signer of ticket codes. Scanners verify a code offline, with the public key. The key is
// derived from the cluster secret and from a salt in the directory. Edge frontends may not read the salt, and nodes
// lack the secret, so neither can sign. c must be the client of a payment frontend or of an operator.
func (s *Secrets) TicketSigner(ctx context.Context, c *client.Client) (*ticketcode.Signer, error) {
	salt, err := ticket.Salt(ctx, c)
	if err != nil {
		return nil, err
	}
	seed := hashdomain.TicketSigningSeed.MAC(s.OldestKey(hashdomain.TicketCodeKey, 0), salt[:])
	return ticketcode.NewSigner(seed[:])
}
