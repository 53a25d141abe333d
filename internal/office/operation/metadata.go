package operation

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file changes the metadata of a purchase.

func init() { handleChange(organizer.UpdateMetadata, updateMetadata, showOrder) }

func updateMetadata(c *Call, in *organizer.MetadataUpdate) error {
	if len(in.Metadata) == 0 {
		return apierror.Invalid("metadata", "give at least one key; an empty value removes its key")
	}
	if err := in.Metadata.Validate(); err != nil {
		return err
	}
	id, err := c.orderID(c.finder(), in.Order)
	if err != nil {
		return err
	}
	return c.send(&command.UpdateMetadata{Order: id, Metadata: command.PairsOf(in.Metadata)})
}
