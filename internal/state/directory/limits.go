package directory

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file has the limits that a growing site can reach in the directory: see docs/reference/limits.md.

// reachedLimit says which limit leaves no room for new dates of one show, and what to do. It returns "" if there is room.
func (m *Machine) reachedLimit(added []Assignment) string {
	a := &added[0]
	specBytes := m.specBytes
	for i := range added {
		specBytes += added[i].FirstSpecBytes
	}
	dates := len(m.dates[nameKey(a.Show)])
	shardIsFull := m.eventsPerShard[a.Shard-1]+len(added) > holdfast.EventsPerShardMax
	switch {
	case dates+len(added) > eventspec.DatesMax:
		return fmt.Sprintf("a show has at most %d dates, past ones included: give further dates another show name",
			eventspec.DatesMax)
	case shardIsFull && dates > 0:
		return fmt.Sprintf("the dates of this show are on shard %s, which has its %d unfinished events: give the date "+
			"another show name, or ask an operator to migrate other events away with: holdfast event migrate",
			a.Shard, holdfast.EventsPerShardMax)
	case shardIsFull:
		return fmt.Sprintf("every shard has its %d unfinished events: close the sales that have ended, "+
			"or ask an operator to add a shard with: holdfast cluster shards add", holdfast.EventsPerShardMax)
	case specBytes > AllSpecsBytesMax:
		return fmt.Sprintf("the descriptions of the cluster's unfinished events have their %d MiB: "+
			"delete drafts, close the sales that have ended, or wait until events are over", AllSpecsBytesMax>>20)
	case len(m.assignments)+len(added) > holdfast.EventsMax:
		return "the cluster has used all its event ids: new events need a new cluster"
	}
	return ""
}

// Usage returns how much of each limit is used. A show or an organization is listed only if its usage IsNotable.
func (m *Machine) Usage() []holdfast.Usage {
	all := []holdfast.Usage{
		{Limit: "description_bytes", Used: int64(m.specBytes), Max: AllSpecsBytesMax},
		{Limit: "event_ids", Used: int64(len(m.assignments)), Max: holdfast.EventsMax},
		{Limit: "shards", Used: int64(m.shardCount), Max: holdfast.ShardsMax},
		{Limit: "users", Used: int64(len(m.users)), Max: holdfast.UsersMax},
		{Limit: "organizations", Used: int64(len(m.organizations)), Max: holdfast.OrganizationsMax},
		{Limit: "profile_bytes", Used: int64(m.recordsBytes), Max: AllRecordsBytesMax},
		{Limit: "customer_bytes", Used: int64(m.customersBytes), Max: AllCustomersBytesMax},
		{Limit: "frontend_keys", Used: int64(len(m.keys)), Max: holdfast.FrontendKeysMax},
	}
	for i, events := range m.eventsPerShard {
		all = append(all, holdfast.Usage{Limit: "unfinished_events", Of: holdfast.ShardID(i + 1).String(),
			Used: int64(events), Max: holdfast.EventsPerShardMax})
	}
	isUnfinished := func(id holdfast.EventID) bool { return m.assignments[id-1].FirstSpec != nil }
	for show, dates := range m.dates {
		u := holdfast.Usage{Limit: "show_dates", Of: show, Used: int64(len(dates)), Max: eventspec.DatesMax}
		if u.IsNotable() && slices.ContainsFunc(dates, isUnfinished) {
			all = append(all, u)
		}
	}
	for _, r := range m.records {
		u := holdfast.Usage{Limit: "translation_bytes", Of: r.Public.Organization,
			Used: int64(translationBytes(r.Public.Translations)), Max: organization.TranslationsBytesMax}
		if u.IsNotable() {
			all = append(all, u)
		}
	}
	for _, t := range m.customers {
		u := holdfast.Usage{Limit: "customers", Of: t.organization, Used: int64(t.records.Len()), Max: organization.CustomersMax}
		if u.IsNotable() {
			all = append(all, u)
		}
	}
	return all
}
