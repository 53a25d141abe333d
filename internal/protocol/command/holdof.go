package command

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// aboutHold is a command, other than a claim, that acts on one hold or order: see HoldOf.
type aboutHold interface {
	hold() holdfast.HoldID
}

func (c *StaffHold) hold() holdfast.HoldID              { return c.Hold }
func (c *SendPaymentLink) hold() holdfast.HoldID        { return c.Hold }
func (c *ResendPaymentLink) hold() holdfast.HoldID      { return c.Hold }
func (c *CancelPaymentLink) hold() holdfast.HoldID      { return c.Hold }
func (c *CorrectPayment) hold() holdfast.HoldID         { return c.Order.Hold() }
func (c *RecordPayment) hold() holdfast.HoldID          { return c.Order.Hold() }
func (c *MarkRefunded) hold() holdfast.HoldID           { return c.Order.Hold() }
func (c *CancelInvoice) hold() holdfast.HoldID          { return c.Order.Hold() }
func (c *Refund) hold() holdfast.HoldID                 { return c.Order.Hold() }
func (c *ReportBounce) hold() holdfast.HoldID           { return c.Order.Hold() }
func (c *EmailOrder) hold() holdfast.HoldID             { return c.Order.Hold() }
func (c *ReseatOrder) hold() holdfast.HoldID            { return c.Order.Hold() }
func (c *ChangeOrder) hold() holdfast.HoldID            { return c.Order.Hold() }
func (c *ReturnOrder) hold() holdfast.HoldID            { return c.Order.Hold() }
func (c *CancelPayment) hold() holdfast.HoldID          { return c.Hold }
func (c *AttachPayment) hold() holdfast.HoldID          { return c.Hold }
func (c *FailPayment) hold() holdfast.HoldID            { return c.Hold }
func (c *ReportUnmatchedPayment) hold() holdfast.HoldID { return c.Hold }
func (c *PutPerson) hold() holdfast.HoldID              { return c.Hold }
func (c *ErasePerson) hold() holdfast.HoldID            { return c.Hold }
func (c *SetPriceTypes) hold() holdfast.HoldID          { return c.Hold }
func (c *StartTransfer) hold() holdfast.HoldID          { return c.Order.Hold() }
func (c *CancelTransfer) hold() holdfast.HoldID         { return c.Order.Hold() }
func (c *AcceptTransfer) hold() holdfast.HoldID         { return c.Order.Hold() }
func (c *RecallTicket) hold() holdfast.HoldID           { return c.Order.Hold() }
func (c *GiveOutTickets) hold() holdfast.HoldID         { return c.Order.Hold() }
func (c *CorrectPerson) hold() holdfast.HoldID          { return c.Order.Hold() }
func (c *AddNote) hold() holdfast.HoldID                { return c.Order.Hold() }
func (c *ImportOrder) hold() holdfast.HoldID            { return c.Order.Hold() }
func (c *WithdrawConsent) hold() holdfast.HoldID        { return c.Order.Hold() }
func (c *RemoveNote) hold() holdfast.HoldID             { return c.Order.Hold() }
func (c *ReturnTicket) hold() holdfast.HoldID           { return c.Order.Hold() }
func (c *WithdrawReturn) hold() holdfast.HoldID         { return c.Order.Hold() }
func (c *ClaimOffer) hold() holdfast.HoldID             { return c.Hold }

// holdInFields returns the hold of an encoded command that is aboutHold, and otherwise zero.
func holdInFields(cmd []byte) holdfast.HoldID {
	if _, ok := table[KindOf(cmd)].zero.(aboutHold); !ok {
		return holdfast.HoldID{}
	}
	c, err := Decode(cmd)
	if err != nil {
		return holdfast.HoldID{}
	}
	return c.(aboutHold).hold()
}
