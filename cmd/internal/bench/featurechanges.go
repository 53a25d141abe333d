package bench

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// This file has the organizers' operations that change something. Each call gets a new order, hold or event to change.

func operationChanges() []feature {
	return featuresOf(slices.Concat(sales(), orderChanges(), doorChanges(), bankChanges(), seasonChanges(),
		organizationChanges(), queueChanges(), eventChanges(), changesOfAllOrders()))
}

func (s *stage) newPaymentLink() organizer.PaymentLinkAction {
	link := ask(s, organizer.SendPaymentLink,
		organizer.PaymentLinkRequest{EventAction: s.action(), Selection: twoStanding, Email: s.newAddress()})
	return organizer.PaymentLinkAction{EventAction: s.action(), Hold: link.Hold}
}

func sales() []*recipe {
	return []*recipe{
		op(organizer.Sell, func(s *stage) organizer.SellRequest {
			return organizer.SellRequest{EventAction: s.action(), Selection: bestSeat, By: "cash"}
		}),
		op(organizer.Sell, func(s *stage) organizer.SellRequest {
			return organizer.SellRequest{EventAction: organizer.EventAction{Event: s.season()}, Selection: bestSeat, By: "cash"}
		}).named("season"),
		op(organizer.CreateHold, func(s *stage) organizer.HoldRequest {
			return organizer.HoldRequest{EventAction: s.action(), Selection: bestSeat, Buyer: s.unique("buyer")}
		}),
		op(organizer.HoldAtBoxOffice, func(s *stage) organizer.BoxOfficeHoldRequest {
			return organizer.BoxOfficeHoldRequest{EventAction: s.action(), Selection: twoStanding}
		}),
		op(organizer.SetHoldPriceType, func(s *stage) (r organizer.PriceTypeRequest) {
			hold, buyer := s.newHold()
			r.Event = hold.Event
			r.Hold = hold.Hold
			r.Buyer = buyer
			r.PriceType = "Child"
			return r
		}),
		op(organizer.ReleaseHold, func(s *stage) (r organizer.ReleaseRequest) {
			hold, buyer := s.newHold()
			r.Event = hold.Event
			r.Hold = hold.Hold
			r.Buyer = buyer
			return r
		}),
		op(organizer.SendPaymentLink, func(s *stage) organizer.PaymentLinkRequest {
			return organizer.PaymentLinkRequest{EventAction: s.action(), Selection: twoStanding}
		}),
		op(organizer.ResendPaymentLink, (*stage).newPaymentLink),
		op(organizer.CancelPaymentLink, (*stage).newPaymentLink),
		op(organizer.SetUpVouchers, func(*stage) organizer.VoucherShopRequest { return voucherShop() }),
		op(organizer.ChangeVoucher, func(s *stage) (r organizer.VoucherChange) {
			voucher := s.voucher()
			r.Event = voucher.Event
			r.Order = voucher.Order
			r.Number = fmt.Sprint(voucher.Number)
			r.ReplaceCode = true
			return r
		}),
	}
}

func orderChanges() []*recipe {
	newOrderRef := func(s *stage) organizer.OrderRef { return orderRef(s.sell("cash", twoStanding)) }
	newInvoice := func(s *stage) organizer.OrderAction { return orderAction(s.sell("invoice", twoStanding)) }
	return []*recipe{
		op(organizer.Refund, func(s *stage) organizer.RefundRequest {
			return organizer.RefundRequest{OrderAction: s.newOrder(), Tickets: []string{"2"}, By: "cash"}
		}),
		op(organizer.Refund, func(s *stage) organizer.RefundRequest {
			_, order := s.buy()
			return organizer.RefundRequest{OrderAction: organizer.OrderAction{Event: s.arena.Name, Order: order}, All: true}
		}).named("online"),
		op(organizer.PayOutRefund, func(s *stage) organizer.RefundPayout {
			order := s.sell("invoice", twoStanding)
			ask(s, organizer.RecordPayment, organizer.InvoicePayment{OrderAction: orderAction(order),
				AmountMinor: new(order.Amount.AmountMinor + 1_00), EvenIfPaid: true})
			return organizer.RefundPayout{OrderAction: orderAction(order), Refund: "1", By: "cash"}
		}),
		op(organizer.ChangeOrder, (*stage).exchange),
		op(organizer.SendChangeLink, func(s *stage) organizer.ChangeLinkRequest {
			return organizer.ChangeLinkRequest{ChangeRequest: organizer.ChangeRequest{OrderAction: s.newOrder(),
				Tickets: []string{"1"}, Selection: organizer.Selection{Best: 1, Tier: "Upper"}, Date: s.emptyDate().Event}}
		}),
		op(organizer.ChangeDate, func(s *stage) organizer.DateChange {
			return organizer.DateChange{OrderAction: s.newOrder(), Date: s.emptyDate().Event}
		}),
		op(organizer.Reseat, func(s *stage) organizer.ReseatRequest {
			order := s.sell("cash", organizer.Selection{Seats: []string{s.gallerySeat()}})
			return organizer.ReseatRequest{OrderAction: orderAction(order), Tickets: []string{"1"}, To: []string{s.gallerySeat()}}
		}),
		op(organizer.ChangeBuyer, func(s *stage) organizer.BuyerChange {
			return organizer.BuyerChange{OrderAction: s.newOrder(), Name: "Kim Guest"}
		}).typed(func(s *stage, in any) (string, []string) {
			change := in.(*organizer.BuyerChange)
			return change.Name + "\n", []string{"order", "change", change.Event, change.Order, "--name"}
		}),
		op(organizer.EmailOrder, (*stage).newOrder),
		op(organizer.RecallTicket, func(s *stage) organizer.RecallRequest {
			v, order := s.buy()
			s.fail(v.Transfer(s.ctx, order, 2, s.newAddress()))
			return organizer.RecallRequest{OrderAction: organizer.OrderAction{Event: s.arena.Name, Order: order}, Ticket: 2}
		}),
		op(organizer.EraseBuyer, newOrderRef).withFlags("--yes"),
		op(organizer.WithdrawConsent, newOrderRef),
		op(organizer.UpdateMetadata, func(s *stage) organizer.MetadataUpdate {
			return organizer.MetadataUpdate{OrderAction: s.newOrder(), Metadata: holdfast.Metadata{"crm_id": "4711"}}
		}).typed(func(_ *stage, in any) (string, []string) {
			update := in.(*organizer.MetadataUpdate)
			return "", []string{"order", "set-metadata", update.Event, update.Order, "--metadata", "crm_id=4711"}
		}),
		op(organizer.AddNote, func(s *stage) organizer.NoteRequest {
			return organizer.NoteRequest{OrderAction: s.newOrder(), Text: "Comes late."}
		}),
		op(organizer.RemoveNote, func(s *stage) (r organizer.NoteRef) {
			order := s.newOrder()
			ask(s, organizer.AddNote, organizer.NoteRequest{OrderAction: order, Text: "Comes late."})
			r.Event = order.Event
			r.Order = order.Order
			r.Note = "1"
			return r
		}),
		op(organizer.RecordPayment, func(s *stage) organizer.InvoicePayment {
			return organizer.InvoicePayment{OrderAction: newInvoice(s), By: "cash"}
		}),
		op(organizer.CorrectPayment, func(s *stage) organizer.PaymentCorrection {
			return organizer.PaymentCorrection{OrderAction: s.newOrder(), Payment: "1", By: "card"}
		}),
		op(organizer.CancelInvoice, func(s *stage) organizer.InvoiceCancellation {
			return organizer.InvoiceCancellation{OrderAction: newInvoice(s)}
		}),
		op(organizer.DecideGroup, func(s *stage) organizer.GroupDecision {
			group := s.group()
			return organizer.GroupDecision{Event: group.Event, Group: group.Group, Decision: "allowed"}
		}),
	}
}

func (s *stage) newScan() organizer.ScanRequest {
	return organizer.ScanRequest{EventAction: s.action(), Ticket: s.sell("cash", twoStanding).Code + "-1", Door: "North"}
}

func doorChanges() []*recipe {
	passes := func(s *stage, out any) { s.want(out.(*organizer.Scan).Passes, "the guest may not pass: %+v", out) }
	return []*recipe{
		op(organizer.ScanTicket, (*stage).newScan).checkedBy(passes),
		op(organizer.ScanTicket, func(s *stage) organizer.ScanRequest {
			return organizer.ScanRequest{EventAction: organizer.EventAction{Event: s.game().Event},
				Ticket: s.newSeasonTicket().Code + "-1", Door: "North"}
		}).named("season").checkedBy(passes),
		op(organizer.UndoScan, func(s *stage) (r organizer.ScanRef) {
			r.Event = s.arena.Name
			r.Scan = ask(s, organizer.ScanTicket, s.newScan()).ID
			return r
		}),
		op(organizer.ImportScans, func(s *stage) organizer.ScanUpload {
			event := s.newOpenEvent().Event
			tickets := s.ticketsFile()
			s.importFile(event, tickets)
			return organizer.ScanUpload{EventRef: organizer.EventRef{Event: event}, Data: scansFile(tickets)}
		}),
		op(organizer.AddToCodePool, func(s *stage) organizer.CodePoolUpload {
			return organizer.CodePoolUpload{EventRef: organizer.EventRef{Event: s.newDraft().Event},
				Data: []byte("code\n" + strings.Join(s.newCodes(), "\n"))}
		}),
	}
}

func bankChanges() []*recipe {
	return []*recipe{
		op(organizer.ImportBankStatement, (*stage).statement).checkedBy(func(s *stage, out any) {
			s.want(out.(*organizer.BankImport).Booked > 0, "no entry was booked")
		}),
		op(organizer.DismissBankEntry, (*stage).openEntry),
		op(organizer.AssignBankEntry, func(s *stage) organizer.BankAssignment {
			return organizer.BankAssignment{BankEntryRef: s.openEntry(), Orders: []string{s.sell("invoice", twoStanding).Order}}
		}),
		op(organizer.CreateRefundFile, func(s *stage) organizer.RefundFileRequest {
			s.overpay()
			return organizer.RefundFileRequest{}
		}),
		op(organizer.DownloadRefundFile, (*stage).newRefundFile),
		op(organizer.ConfirmRefundFile, (*stage).newRefundFile),
		op(organizer.DiscardRefundFile, (*stage).newRefundFile),
	}
}

func seasonChanges() []*recipe {
	return []*recipe{
		op(organizer.ChangeGame, func(s *stage) organizer.GameChange {
			return organizer.GameChange{OrderAction: orderAction(s.newSeasonTicket()), Game: s.game().Event, Action: "transfer",
				Email: s.newAddress()}
		}),
		op(organizer.ExtendRenewal, func(s *stage) organizer.RenewalDeadline {
			s.made.renewalMinutes++
			deadline := strings.TrimSuffix(inDays(21), "00") + fmt.Sprintf("%02d", s.made.renewalMinutes%60)
			return organizer.RenewalDeadline{EventRef: s.renewal(), Deadline: deadline}
		}),
		op(organizer.EmailRights, func(s *stage) (r organizer.RightAction) {
			r.Event = s.renewal().Event
			r.Ticket = s.openRight()
			return r
		}),
		op(organizer.ClaimRights, func(s *stage) (r organizer.RightsAction) {
			r.Event = s.renewal().Event
			r.Tickets = []string{s.openRight()}
			return r
		}),
		op(organizer.DeclineRights, func(s *stage) (r organizer.RightsChoice) {
			r.Event = s.renewal().Event
			r.Tickets = []string{s.openRight()}
			return r
		}),
	}
}

func organizationChanges() []*recipe {
	newKey := func(s *stage) organizer.APIKeyRequest {
		return organizer.APIKeyRequest{Name: s.unique("key"), Role: holdfast.RoleViewer}
	}
	return []*recipe{
		op(organizer.CreateAPIKey, newKey),
		op(organizer.RevokeAPIKey, func(s *stage) organizer.APIKeyRef {
			return organizer.APIKeyRef{Name: ask(s, organizer.CreateAPIKey, newKey(s)).Name}
		}),
		op(organizer.Invite, (*stage).newInvitation),
		op(organizer.RevokeInvitation, func(s *stage) organizer.UserRef {
			return organizer.UserRef{Email: ask(s, organizer.Invite, s.newInvitation()).Email}
		}),
		op(organizer.PutUser, func(s *stage) organizer.UserRequest {
			return organizer.UserRequest{Email: s.newUser(holdfast.RoleViewer).Email, Role: holdfast.RoleSupport}
		}),
		op(organizer.RemoveUser, func(s *stage) organizer.UserRef {
			return organizer.UserRef{Email: s.newUser(holdfast.RoleViewer).Email}
		}),
		op(organizer.UpdateDefaults, func(s *stage) organizer.DefaultsUpdate {
			return organizer.DefaultsUpdate{FeeName: new(s.unique("Fee"))}
		}),
		op(organizer.UpdateProfile, func(s *stage) organizer.ProfileUpdate {
			return organizer.ProfileUpdate{Footer: new(s.unique("Footer"))}
		}),
		op(organizer.UpdateTranslations, func(s *stage) organizer.TranslationsUpdate {
			return organizer.TranslationsUpdate{Language: "de", Items: []organizer.Translation{{Original: "Upper", Text: s.unique("Rang")}}}
		}).typedAs(func(s *stage) []string {
			return []string{"translation", "set", company.Theatre, "de", "Upper", s.unique("Rang")}
		}),
		op(organizer.SaveVenue, func(s *stage) organizer.VenueDetails {
			return organizer.VenueDetails{VenueRef: s.savedPlan().VenueRef, Name: s.unique("Barn"), TimeZone: "Europe/Helsinki"}
		}),
		op(organizer.DeleteVenue, (*stage).newVenue),
		op(organizer.SaveSeatingPlan, func(s *stage) organizer.SeatingPlanFile { return s.plan(s.newVenue(), "Arena") }),
		op(organizer.DeleteSeatingPlan, func(s *stage) organizer.SeatingPlanRef {
			file := s.plan(s.newVenue(), "Arena")
			ask(s, organizer.SaveSeatingPlan, file)
			return file.SeatingPlanRef
		}),
	}
}

func queueChanges() []*recipe {
	queue := func(s *stage) organizer.EventAction { return organizer.EventAction{Event: theQueue(s)} }
	limit := func(s *stage) organizer.QueueLimit {
		return organizer.QueueLimit{EventAction: queue(s), Value: uint32(100 + s.random.IntN(100))}
	}
	return []*recipe{
		op(organizer.SetQueueRate, limit),
		op(organizer.SetQueueCeiling, limit),
		op(organizer.SetQueueMessage, func(s *stage) organizer.QueueMessage {
			return organizer.QueueMessage{EventAction: queue(s), Text: s.unique("Notice")}
		}),
	}
}

func eventChanges() []*recipe {
	codes := func(s *stage) organizer.CodesRequest {
		return organizer.CodesRequest{EventRef: s.ref(), Codes: s.newCodes(), Allocation: "press"}
	}
	codesFile := func(s *stage, codes []string) string { return s.saveFile([]byte(strings.Join(codes, "\n"))) }
	return []*recipe{
		op(organizer.BlockSeats, func(s *stage) organizer.SeatsRequest {
			return organizer.SeatsRequest{EventAction: s.action(), Seats: []string{s.gallerySeat()}}
		}),
		op(organizer.UnblockSeats, func(s *stage) organizer.SeatsRequest {
			request := organizer.SeatsRequest{EventAction: s.action(), Seats: []string{s.gallerySeat()}}
			ask(s, organizer.BlockSeats, request)
			return request
		}),
		op(organizer.AllocateSeats, func(s *stage) (r organizer.AllocateRequest) {
			r.Event = s.arena.Name
			r.Seats = []string{s.gallerySeat()}
			r.To = "press"
			return r
		}),
		op(organizer.PutCodes, codes).typed(func(s *stage, in any) (string, []string) {
			return "", []string{"code", "import", s.arena.Name, "--allocation", "press", "-f",
				codesFile(s, in.(*organizer.CodesRequest).Codes)}
		}),
		op(organizer.RevokeCodes, func(s *stage) organizer.CodeRevocation {
			request := codes(s)
			ask(s, organizer.PutCodes, request)
			return organizer.CodeRevocation{EventRef: s.ref(), Codes: request.Codes}
		}).typed(func(s *stage, in any) (string, []string) {
			return "", []string{"code", "revoke", s.arena.Name, "-f", codesFile(s, in.(*organizer.CodeRevocation).Codes)}
		}),
		op(organizer.SetDeduction, func(s *stage) organizer.DeductionRequest {
			return organizer.DeductionRequest{EventRef: s.ref(), Name: "Rent", Amount: fmt.Sprint(s.next())}
		}),
		op(organizer.UpdateEvent, func(s *stage) organizer.EventUpdate {
			return organizer.EventUpdate{EventAction: s.action(), EventFile: s.arenaFile(),
				Version: ask(s, organizer.GetEvent, s.ref()).Version}
		}).typed(func(s *stage, in any) (string, []string) {
			return "", s.applying("apply", in.(*organizer.EventUpdate).EventFile)
		}),
		op(organizer.CreateEvent, (*stage).newEventFile).typed(func(s *stage, in any) (string, []string) {
			return "", s.applying("apply", *in.(*organizer.EventFile))
		}),
		op(organizer.PutImage, func(s *stage) organizer.ImageRequest {
			return organizer.ImageRequest{EventAction: s.newDraft(), Data: s.company.Arena.Files["poster.jpg"]}
		}),
		op(organizer.DeleteEvent, func(s *stage) organizer.EventRef { return organizer.EventRef{Event: s.newDraft().Event} }),
		op(organizer.PublishEvent, (*stage).newDraft),
		op(organizer.OpenSale, (*stage).newDraft),
		op(organizer.PauseSale, (*stage).newOpenEvent),
		op(organizer.CloseSale, (*stage).newOpenEvent),
		op(organizer.CopyShow, func(s *stage) organizer.ShowCopy {
			return organizer.ShowCopy{EventRef: s.ref(), Name: s.unique("copy"), Starts: []string{inDays(90), inDays(91)}}
		}),
		op(organizer.RepeatDate, func(s *stage) organizer.Repetition {
			return organizer.Repetition{EventRef: organizer.EventRef{Event: s.newDraft().Event}, Weeks: 2}
		}),
		op(organizer.ImportDates, func(s *stage) organizer.FixtureList {
			return organizer.FixtureList{EventRef: organizer.EventRef{Event: s.newDraft().Event},
				Data: fmt.Appendf(nil, "Date,Opponent\n%s,Sharks\n%s,Bears\n", inDays(50), inDays(57))}
		}),
	}
}

// changesOfAllOrders do something for each ticket or order of an event.
func changesOfAllOrders() []*recipe {
	soldEvent := func(s *stage) organizer.EventAction {
		event, _ := s.newSoldEvent()
		s.expectEmails(event.Event)
		return event
	}
	awaitImport := func(state string) func(*stage, any) {
		return func(s *stage, in any) { s.awaitImports(in.(organizer.EventRequest).EventName(), state) }
	}
	return []*recipe{
		op(organizer.ImportTickets, func(s *stage) (r organizer.ImportRequest) {
			r.Event = s.newOpenEvent().Event
			r.Data = s.ticketsFile()
			r.Confirm = true
			return r
		}).finishedBy(awaitImport("done")),
		op(organizer.UndoImport, func(s *stage) (r organizer.ImportUndoing) {
			event, job := s.newSoldEvent()
			r.Event = event.Event
			r.Import = job
			return r
		}).finishedBy(awaitImport("undone")),
		op(organizer.StartRenewal, func(s *stage) organizer.RenewalRequest {
			request := s.renewalOf(s.newOpenEvent())
			s.awaitOutbox()
			s.emailsDue = s.mail.Received.Load() + s.made.seasonHolders // later orders may have no address
			return request
		}).finishedBy(awaitExpectedEmails),
		op(organizer.EndRenewal, func(s *stage) organizer.EventRef {
			request := s.renewalOf(s.newDraft())
			ask(s, organizer.StartRenewal, request)
			return request.EventRef
		}).finishedBy(func(s *stage, in any) {
			s.until("the end of the renewal", func() bool {
				_, err := organizer.GetRenewal.Call(s.ctx, s.staff(), *in.(*organizer.EventRef))
				return errors.Is(err, holdfast.NotFound)
			})
		}),
		op(organizer.EmailHolders, func(s *stage) organizer.HolderEmail {
			request := s.holderEmail()
			request.EventAction = soldEvent(s)
			return request
		}).finishedBy(awaitExpectedEmails),
		op(organizer.PostponeEvent, func(s *stage) organizer.Postponement {
			return organizer.Postponement{EventAction: soldEvent(s), Starts: inDays(60), Confirm: true}
		}).finishedBy(awaitExpectedEmails),
		op(organizer.ChangeVenue, func(s *stage) organizer.VenueChange {
			return organizer.VenueChange{EventAction: soldEvent(s), Name: "Stadium", Confirm: true}
		}).finishedBy(awaitExpectedEmails),
		op(organizer.CancelEvent, func(s *stage) organizer.Cancellation {
			return organizer.Cancellation{EventAction: soldEvent(s), Confirm: true}
		}).finishedBy(awaitExpectedEmails),
	}
}
