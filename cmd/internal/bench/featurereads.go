package bench

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// This file has the organizers' operations that change nothing.

func theArena(s *stage) string   { return s.arena.Name }
func theSeason(s *stage) string  { return s.season() }
func theGame(s *stage) string    { return s.game().Event }
func theRenewal(s *stage) string { return s.renewal().Event }
func theQueue(s *stage) string   { return s.company.Queued.Name }

// lastMonth is a period in which the company has sold.
func lastMonth() string { return time.Now().AddDate(0, 0, -13).Format("2006-01") }

// rareName is the start of a last name that only one regular has.
func rareName(s *stage) string { return strings.Fields(s.regulars[0].Name)[1][:6] }

func operationReads() []feature {
	return featuresOf(slices.Concat(
		allAt(theArena,
			organizer.ListAPIKeys.Row, organizer.ListAttention.Row, organizer.GetDefaults.Row, organizer.ListEvents.Row,
			organizer.ListInvitations.Row, organizer.ExportMailingList.Row, organizer.ListAllOrderChanges.Row,
			organizer.ListPaymentAccounts.Row, organizer.GetProfile.Row, organizer.ListQuotas.Row, organizer.GetDailySales.Row,
			organizer.ListUsers.Row, organizer.ListVenues.Row, organizer.ListWebhooks.Row, organizer.ListAudit.Row,

			organizer.GetEvent.Row, organizer.ListAllocations.Row, organizer.GetAttendance.Row, organizer.ListEventAudit.Row,
			organizer.ListBankTransfers.Row, organizer.GetCodePool.Row, organizer.ListDates.Row, organizer.GetDoorList.Row,
			organizer.ListHolderEmails.Row, organizer.ExportEvent.Row, organizer.GetImage.Row, organizer.ListOrderChanges.Row,
			organizer.ListOrders.Row, organizer.ListPaymentLinks.Row, organizer.GetReview.Row, organizer.ListScans.Row,
			organizer.GetStatement.Row, organizer.ExportStatement.Row, organizer.ListTurnstileCodes.Row,
			organizer.ExportTurnstileCodes.Row, organizer.ListWaitlist.Row, organizer.CheckEvent.Row,

			organizer.GetOrder.Row, organizer.GetCustomer.Row, organizer.GetOrderHistory.Row, organizer.ListNotes.Row,
			organizer.ExportBuyer.Row, organizer.GetReceipts.Row, organizer.GetTickets.Row),
		[]*recipe{
			at(theArena, organizer.GetOverview.Row).withoutCommand(),
			at(theArena, organizer.ListSeatChanges.Row).withoutCommand(),
			at(theArena, organizer.PreviewErasure.Row).withoutCommand(),
			at(theArena, organizer.PrintTickets.Row).withFlags("--pdf", "tickets.pdf"),
			at(theArena, organizer.PrintReceipts.Row).withFlags("--pdf", "receipts.pdf"),
			at(func(s *stage) string { return s.company.Cancelled.Name }, organizer.GetProgress.Row),
			at(theQueue, organizer.GetQueue.Row),
			op(organizer.ListTranslations, func(*stage) organizer.TranslationsRequest {
				return organizer.TranslationsRequest{Language: "de"}
			}),
		},
		searches(), reports(), previews(), readsOfAdditions(),
	))
}

func searches() (all []*recipe) {
	for _, by := range []struct {
		name       string
		ofArena    func(*stage) string
		everywhere func(*stage) string
	}{
		{"name", func(s *stage) string { return s.order.Name }, rareName},
		{"email", func(s *stage) string { return s.order.Email }, func(s *stage) string { return s.regulars[0].Email.String() }},
		{"code", func(s *stage) string { return s.order.Code }, func(s *stage) string { return s.order.Code }},
	} {
		all = append(all,
			op(organizer.SearchOrders, func(s *stage) organizer.OrderSearch {
				return organizer.OrderSearch{EventRef: s.ref(), Query: by.ofArena(s)}
			}).named(by.name).checkedBy(func(s *stage, out any) {
				s.want(len(out.(*organizer.OrderList).Items) > 0, "no order was found")
			}).typedAs(func(s *stage) []string { return []string{"order", "find", s.arena.Name, by.ofArena(s)} }),
			op(organizer.FindOrders, func(s *stage) organizer.FindRequest {
				return organizer.FindRequest{Query: by.everywhere(s)}
			}).named(by.name).checkedBy(func(s *stage, out any) {
				s.want(len(out.(*organizer.FoundOrders).Items) > 0, "no order was found")
			}))
	}
	return append(all,
		op(organizer.FindGuests, func(s *stage) organizer.GuestSearch {
			return organizer.GuestSearch{EventRef: s.ref(), Text: s.order.Name}
		}),
		op(organizer.FindBuyer, func(s *stage) organizer.BuyerSearch {
			return organizer.BuyerSearch{EventRef: s.ref(), Email: s.order.Email}
		}),
		op(organizer.GetGroup, (*stage).group))
}

// group returns the first group of a review.
func (s *stage) group() (ref organizer.GroupRef) {
	ref.Event = s.company.Everything.Name
	groups := ask(s, organizer.GetReview, organizer.EventRef{Event: ref.Event}).Items
	if len(groups) > 0 {
		ref.Group = groups[0].Group
	}
	return ref
}

func reports() (all []*recipe) {
	for _, name := range []string{"sales", "tickets", "orders", "guests", "tickets.xlsx"} {
		report, format, ok := strings.Cut(name, ".")
		if !ok {
			format = "csv"
		}
		all = append(all, op(organizer.GetReport, func(s *stage) organizer.ReportRequest {
			return organizer.ReportRequest{EventRef: s.ref(), Report: report, Format: format}
		}).named(name).typedAs(func(s *stage) []string { return []string{"report", report, s.arena.Name, "-o", format} }))
	}
	return append(all,
		op(organizer.ExportOrders, func(s *stage) organizer.OrderExport {
			return organizer.OrderExport{EventRef: s.ref(), Format: "csv"}
		}),
		op(organizer.GetCashReport, func(*stage) organizer.CashReportRequest {
			return organizer.CashReportRequest{Day: time.Now().AddDate(0, 0, -13).Format(time.DateOnly)}
		}),
		op(organizer.GetLedger, func(*stage) organizer.LedgerRequest {
			return organizer.LedgerRequest{Period: lastMonth()}
		}).typedAs(func(*stage) []string { return []string{"report", "ledger", lastMonth()} }),
		op(organizer.ExportLedger, func(*stage) organizer.LedgerExport {
			return organizer.LedgerExport{Report: "receipts", LedgerRequest: organizer.LedgerRequest{Period: lastMonth()},
				Format: "csv"}
		}).typedAs(func(*stage) []string { return []string{"report", "receipts", lastMonth()} }))
}

func (s *stage) holderEmail() organizer.HolderEmail {
	return organizer.HolderEmail{EventAction: s.action(), Subject: s.unique("Parking"), Text: "Come by bus.", Confirm: true}
}

// exchange returns the exchange of a standing ticket for a seat of the same price.
func (s *stage) exchange() organizer.ChangeRequest {
	return organizer.ChangeRequest{OrderAction: s.newOrder(), Tickets: []string{"1"}, Waive: true,
		Selection: organizer.Selection{Best: 1, Section: company.ArenaGallery}, Date: s.emptyDate().Event}
}

// arenaFile returns the arena's file with a new description.
func (s *stage) arenaFile() organizer.EventFile {
	a := s.company.Arena
	return organizer.EventFile{File: strings.Replace(a.File, `description: "`, `description: "`+s.unique("Edition")+". ", 1),
		Files: a.Files}
}

// applying returns the words of "event plan" or "event apply".
func (s *stage) applying(verb string, file organizer.EventFile) []string {
	for name, content := range file.Files {
		s.saveFileAs(name, content)
	}
	return []string{"event", verb, "-f", s.saveFile([]byte(file.File))}
}

func previews() []*recipe {
	return []*recipe{
		op(organizer.PlanEvent, func(s *stage) organizer.EventFile {
			return organizer.EventFile{File: s.company.Arena.File, Files: s.company.Arena.Files}
		}).typed(func(s *stage, in any) (string, []string) {
			return "", s.applying("plan", *in.(*organizer.EventFile))
		}),
		op(organizer.PreviewCancellation, func(s *stage) organizer.Cancellation {
			return organizer.Cancellation{EventAction: s.action()}
		}).withoutCommand(),
		op(organizer.PreviewPostponement, func(s *stage) organizer.Postponement {
			return organizer.Postponement{EventAction: s.action(), Starts: inDays(60)}
		}).withoutCommand(),
		op(organizer.PreviewVenueChange, func(s *stage) organizer.VenueChange {
			return organizer.VenueChange{EventAction: s.action(), Name: "Stadium"}
		}).withoutCommand(),
		op(organizer.PreviewHolderEmail, (*stage).holderEmail).withoutCommand(),
		op(organizer.PreviewRefund, func(s *stage) organizer.RefundRequest {
			return organizer.RefundRequest{OrderAction: s.newOrder(), All: true}
		}).withFlags("--preview"),
		op(organizer.PreviewChange, (*stage).exchange),
		op(organizer.PreviewGroupCancellation, func(s *stage) organizer.GroupCancellation {
			return organizer.GroupCancellation{GroupRef: s.group(), Appeal: "appeals@example.org"}
		}),
	}
}

// readsOfAdditions read what the company lacks, and featuredata.go adds.
func readsOfAdditions() []*recipe {
	withCodes := func(s *stage) string { return s.withCodes().Event }
	withStatement := func(s *stage) organizer.None {
		s.withStatement()
		return organizer.None{}
	}
	return slices.Concat(
		allAt(withCodes, organizer.CountCodes.Row, organizer.ExportCodes.Row),
		allAt(theSeason, organizer.ListImports.Row, organizer.GetSeasonReport.Row, organizer.ExportSeasonReport.Row),
		allAt(theRenewal, organizer.GetRenewal.Row, organizer.ListRights.Row, organizer.ExportRights.Row),
		[]*recipe{
			at(withCodes, organizer.ListCodes.Row).withoutCommand(),
			at(theGame, organizer.GetDoorList.Row).named("game"),
			op(organizer.GetImport, func(s *stage) (ref organizer.ImportRef) {
				ref.Event = s.season()
				for _, job := range ask(s, organizer.ListImports, organizer.EventRef{Event: ref.Event}).Items {
					ref.Import = job.ID
				}
				return ref
			}),
			op(organizer.ListTicketGames, func(s *stage) organizer.TicketGamesRequest {
				return organizer.TicketGamesRequest{OrderRef: orderRef(s.newSeasonTicket())}
			}),
			op(organizer.FindRights, func(s *stage) organizer.RightSearch {
				return organizer.RightSearch{EventRef: s.renewal(), Query: "holder7@example.com"}
			}),
			op(organizer.PreviewRenewal, func(s *stage) organizer.RenewalRequest { return s.renewalOf(s.emptyDate()) }),
			op(organizer.GetHold, func(s *stage) organizer.HoldRef {
				hold, _ := s.newHold()
				return hold
			}),
			op(organizer.ListBankAccounts, withStatement),
			op(organizer.ListBankRefunds, withStatement),
			op(organizer.ListBankEntries, func(s *stage) organizer.ListRequest {
				s.withStatement()
				return organizer.ListRequest{}
			}),
			op(organizer.FindVoucher, func(s *stage) organizer.VoucherSearch {
				return organizer.VoucherSearch{Voucher: s.voucher().Name}
			}),
			op(organizer.GetVoucherReport, func(s *stage) organizer.VoucherReportRequest {
				s.voucher()
				return organizer.VoucherReportRequest{Period: time.Now().Format("2006")}
			}),
			at(theArena, organizer.ListVoucherShops.Row),
			op(organizer.GetVenue, func(s *stage) organizer.VenueRef { return s.savedPlan().VenueRef }),
			op(organizer.ExportSeatingPlan, (*stage).savedPlan),
		})
}
