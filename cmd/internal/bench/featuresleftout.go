package bench

import "github.com/holdfast-db/holdfast/client/organizer"

// leftOut returns why "bench features" does not time an operation, by its name, or a page of the dashboard, by its
// pattern. A test fails for one that is neither timed nor here.
func leftOut() map[string]string {
	reasons := map[string]string{}
	operations := func(reason string, rows ...*organizer.Row) {
		for _, row := range rows {
			reasons[row.Name] = reason
		}
	}
	pages := func(reason string, paths ...string) {
		for _, path := range paths {
			reasons["GET "+path] = reason
		}
	}

	const ballot = `it needs a ballot, whose size is its entries; "bench ballot" runs one`
	operations(ballot, organizer.GetBallot.Row, organizer.GetBallotDemand.Row, organizer.GetBallotRecord.Row,
		organizer.FindEntrant.Row, organizer.ListWinners.Row, organizer.RemindWinners.Row)
	pages(ballot, "/events/{event}/ballot", "/events/{event}/ballot/entrants")
	operations(`it needs a waiting room with visitors; "bench minute" runs one`, organizer.OpenQueue.Row, organizer.PauseQueue.Row,
		organizer.ResumeQueue.Row, organizer.FreezeQueue.Row, organizer.CloseQueue.Row, organizer.GetDrawRecord.Row,
		organizer.RemoveFromWaitlist.Row)
	operations("it needs a renewal whose deadline has passed", organizer.GetWishBallot.Row)
	operations("a rehearsal is a load test itself", organizer.StartRehearsal.Row, organizer.ListRehearsals.Row,
		organizer.GetRehearsal.Row, organizer.GetRehearsalReport.Row, organizer.StopRehearsal.Row)
	operations("it needs an account at Stripe", organizer.ConnectPaymentAccount.Row, organizer.ConfirmPaymentAccount.Row,
		organizer.DisconnectPaymentAccount.Row, organizer.RunPaymentSelftest.Row)
	operations("it needs a receiver on another machine", organizer.CreateWebhook.Row, organizer.UpdateWebhook.Row,
		organizer.DeleteWebhook.Row, organizer.ListDeliveries.Row, organizer.Redeliver.Row)
	operations("each call needs a refund that the provider has refused", organizer.RetryEffects.Row, organizer.MarkRefunded.Row)
	operations("each call needs a checkout by bank transfer; recordPayment and importBankStatement book the same money",
		organizer.RecordBankTransfer.Row)
	operations("it is for a person, and not for an API key", organizer.SendTestEmail.Row)

	pages("it is a file that never changes", "/static/{file}", "/static/shop/{file}", "/scanner/{file}", "/components")
	pages("it needs a link from an email or a colleague", "/signin/{link}", "/setup/{link}", "/invitations/{link}", "/shared/{link}")
	pages("only a shop without an email server has it", "/email")
	pages("it is a stream without an end", "/events/{event}/stream", "/shared/{link}/stream")
	return reasons
}
