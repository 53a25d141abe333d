package query

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// The records of customers. Package store/customer is their one reader.
var (
	Customers = define[CustomersRequest, []organization.Customer]("customers", trusted, OfDirectory|NeverStale)
	// CustomerPage lists an organization's records, in the order of their hashes.
	CustomerPage = define[CustomerPageRequest, CustomerList]("customer_page", trusted, OfDirectory|NeverStale)
	// UnconvertedEvents is the newest event whose consents from v0.1.0 may not be in the records yet, or 0.
	UnconvertedEvents = define[None, holdfast.EventID]("unconverted_events", trusted, OfDirectory|NeverStale)
)

// CustomersMax limits a CustomersRequest, and the records in a CustomerList.
const CustomersMax = 1000

// CustomersRequest asks for one record for each address, in their order.
type CustomersRequest struct {
	Organization string               `cbor:",omitzero"`
	Addresses    []holdfast.EmailHash `cbor:",omitempty"`
}

// Validate limits the number of addresses.
func (q *CustomersRequest) Validate() error {
	if len(q.Addresses) > CustomersMax {
		return invalid("Addresses", "%d addresses, at most %d", len(q.Addresses), CustomersMax)
	}
	return nil
}

// CustomerPageRequest asks for the records that have a consent, from a hash on.
type CustomerPageRequest struct {
	Organization string             `cbor:",omitzero"`
	From         holdfast.EmailHash `cbor:",omitzero"`
	Order        holdfast.OrderID   `cbor:",omitzero"` // if set, only a consent that was given with this order
}

// CustomerList is a part of an organization's records. It may be empty although more follow.
type CustomerList struct {
	Customers []organization.Customer `cbor:",omitempty"`
	Next      holdfast.EmailHash      `cbor:",omitzero"` // where to go on; zero at the end
}
