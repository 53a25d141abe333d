package fsm

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// effectSubject says what an email is about, if its order does not say it all, or if it has no order. The zero value
// is no subject. Its kind always is effectRecord.subjectKind, and each accessor returns zero for the other kinds.
type effectSubject struct {
	kind subjectKind
	id   [16]byte
}

type subjectKind uint8

const (
	subjectOffer       subjectKind = iota + 1 // the hold that a waitlist offers
	subjectUnsoldHold                         // the hold of a payment link, a returned payment or a future offer; the email keeps its person
	subjectTransfer                           // the transfer whose friend gets the email
	subjectBallotEntry                        // the entry whose entrant gets the email
	subjectVoucherUse                         // the use that an EffectVoucher settles
	subjectRight                              // the reservation of the first right whose holder gets the email
)

func aboutOffer(id holdfast.HoldID) effectSubject      { return effectSubject{subjectOffer, id} }
func aboutUnsoldHold(id holdfast.HoldID) effectSubject { return effectSubject{subjectUnsoldHold, id} }
func aboutTransfer(x *transferRecord) effectSubject    { return effectSubject{subjectTransfer, x.ID} }
func aboutBallotEntry(x *ballotEntry) effectSubject    { return effectSubject{subjectBallotEntry, x.ID} }

func (s effectSubject) offer() holdfast.HoldID              { return s.idIf(subjectOffer) }
func (s effectSubject) right() holdfast.HoldID              { return s.idIf(subjectRight) }
func (s effectSubject) unsoldHold() holdfast.HoldID         { return s.idIf(subjectUnsoldHold) }
func (s effectSubject) transfer() holdfast.TransferID       { return s.idIf(subjectTransfer) }
func (s effectSubject) ballotEntry() holdfast.BallotEntryID { return s.idIf(subjectBallotEntry) }

func (s effectSubject) idIf(kind subjectKind) [16]byte {
	if s.kind != kind {
		return [16]byte{}
	}
	return s.id
}

func (s effectSubject) isZero() bool { return s == effectSubject{} }

// subjectKind returns the only kind of subject that the effect can have. So snapshots need not store the kind.
func (x *effectRecord) subjectKind() subjectKind {
	if x.Kind == holdfast.EffectVoucher {
		return subjectVoucherUse
	}
	switch x.Reason {
	case holdfast.NotificationOffered:
		return subjectOffer
	case holdfast.NotificationWaitlistMessage, holdfast.NotificationWaitlistCancelled, holdfast.NotificationBankTransferReminder:
		return subjectUnsoldHold
	case holdfast.NotificationPaymentReturned, holdfast.NotificationPaymentLink, holdfast.NotificationPaymentLinkCancelled:
		if x.Order == 0 { // the cancelled link of a change is a topic of its purchase
			return subjectUnsoldHold
		}
	case holdfast.NotificationFirstRight, holdfast.NotificationFirstRightReminder:
		return subjectRight
	case holdfast.NotificationBallotOffer, holdfast.NotificationBallotLost, holdfast.NotificationBallotReminder:
		return subjectBallotEntry
	}
	return subjectTransfer
}
