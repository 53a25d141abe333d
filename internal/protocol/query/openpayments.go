package query

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// OpenPayments lists a shard's open payment links and confirmed open bank transfers that have no order yet. The newest events come
// first, and in each the newest payments.
var OpenPayments = define[OpenPaymentsRequest, []OpenPayment]("open_payments", trusted, OfShard)

// OpenPaymentsMax limits an answer of OpenPayments. If it has so many, ask again with the Place of the last.
const OpenPaymentsMax = 500

// OpenPaymentsRequest names an organization; an empty one stands for all.
type OpenPaymentsRequest struct {
	Organization string       `cbor:",omitzero"`
	After        PaymentPlace `cbor:",omitzero"`
}

// PaymentPlace says where a page of OpenPayments has ended. The next page may repeat a payment, but skips none.
type PaymentPlace struct {
	Event    holdfast.EventID
	Position uint32
}

// OpenPayment is a payment link or a bank transfer, with its event and the person who is to pay.
type OpenPayment struct {
	Place     PaymentPlace
	Event     EventWithOrders // it may have none
	Title     string          `cbor:",omitzero"` // of the event
	Link      holdfast.PaymentLink
	Reference string `cbor:",omitzero"`  // that staff have given a link
	Recipient []byte `cbor:",omitempty"` // as EncryptedPerson.LinkRecipient
}
