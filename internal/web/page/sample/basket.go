package sample

import "github.com/holdfast-db/holdfast/internal/web/page"

func otherDate(name string) page.ListedEvent {
	date := page.ListedEvent{EventHead: Head(), Sale: open()}
	date.Name = name
	return date
}

func otherDates() State {
	return state("other-dates", (*page.Pages).OtherDates, page.OtherDatesView{Frame: timed(hold().ID, 252_000), Event: Head(),
		Seats: hold().Seats, Count: 2, Total: euros(24000), Dates: []page.OtherDate{
			{ListedEvent: otherDate("available"), CanAdd: true, CanChoose: true},
			{ListedEvent: otherDate("taken"), IsTaken: true, CanChoose: true},
			{ListedEvent: otherDate("held"), CanAdd: true, Hold: hold().ID},
		}})
}
