package mail

import (
	"slices"

	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
)

// Attachment is a file that comes with a message.
type Attachment struct {
	Name, MediaType string
	Data            []byte
}

// Attachments returns the files of a message, in the order in which they are sent.
func (m Message) Attachments() []Attachment {
	all := []Attachment{
		{m.TicketsName, ticket.PDFType, m.Tickets},
		{m.InvoiceName, ticket.PDFType, m.Invoice},
		{"receipt.json", "application/json", m.BallotReceipt},
		{"event.ics", eventinfo.EmailedCalendarType(m.Calendar), m.Calendar},
	}
	return slices.DeleteFunc(all, func(a Attachment) bool { return a.Data == nil })
}
