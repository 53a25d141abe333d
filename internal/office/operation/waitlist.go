package operation

import (
	"cmp"
	"strconv"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lets staff list a waitlist, and remove its entries.

func init() {
	handle(organizer.ListWaitlist, listWaitlist)
	handle(organizer.RemoveFromWaitlist, removeFromWaitlist)
}

func removeFromWaitlist(c *Call, in *organizer.WaitlistEntryRef) (none organizer.None, _ error) {
	entry, err := strconv.ParseUint(in.Entry, 10, 64)
	if err != nil {
		return none, apierror.Invalid("entry", "give the number of an entry, as the list shows it")
	}
	return none, c.send(&command.RemoveFromWaitlist{Entry: entry})
}

func (c *Call) readWaitlist(from uint32) (holdfast.WaitlistPage, error) {
	return conn.Ask(c, c.Client, c.Event.EventRef, query.Waitlist, query.WaitlistRequest{From: from})
}

func listWaitlist(c *Call, in *organizer.WaitlistRequest) (list organizer.Waitlist, _ error) {
	from, err := strconv.ParseUint(cmp.Or(in.Cursor, "0"), 10, 31)
	if err != nil {
		return list, errCursor
	}
	page, err := c.readWaitlist(uint32(from))
	if err != nil {
		return list, err
	}
	list = organizer.Waitlist{People: page.Total, WithEmail: page.WithEmail, Tickets: page.TicketTotal,
		Items: []organizer.WaitlistEntry{}}
	if next := int(from) + len(page.Entries); next < page.Total {
		list.Paging = organizer.Paging{HasMore: true, NextCursor: strconv.Itoa(next)}
	}
	var ids []holdfast.HoldID
	for _, entry := range page.Entries {
		ids = append(ids, entry.Offer)
	}
	persons, problems, err := c.recipientsOf(ids)
	if err != nil {
		return list, err
	}
	for i, entry := range page.Entries {
		list.Items = append(list.Items, organizer.WaitlistEntry{
			Entry:        strconv.FormatUint(entry.Number, 10),
			Position:     int(from) + i + 1,
			Email:        persons[i].Email.String(),
			EmailProblem: problems[i],
			Tickets:      entry.Tickets,
			Group:        groupID(&entry.Traits, holdfast.Mailbox),
			NetworkGroup: groupID(&entry.Traits, holdfast.Network),
		})
	}
	return list, err
}
