package fsm

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// Usage returns how much of each limit of the shard is used. An event is listed only if its usage IsNotable.
func (m *Machine) Usage() []holdfast.Usage {
	usage := func(limit, of string, used, most int) holdfast.Usage {
		return holdfast.Usage{Limit: limit, Of: of, Used: int64(used), Max: int64(most)}
	}
	shard := m.shard.String()
	all := []holdfast.Usage{
		usage("events_in_memory", shard, m.state.eventCount(), m.state.limits.EventsInMemoryMax),
		usage("images", shard, m.imagesInUse(), m.state.limits.ImagesMax),
		usage("images_in_memory", shard, m.state.images.Len(), imagesInMemoryFactor*m.state.limits.ImagesMax),
	}
	for e := range m.state.eachEvent {
		if e.isFinished() {
			continue
		}
		for _, u := range []holdfast.Usage{
			usage("access_codes", e.spec.Name, m.state.accessCodes.Len(e.index), m.state.limits.CodesPerEventMax),
			usage("waitlist", e.spec.Name, len(e.waitlist), m.state.limits.WaitlistMax),
		} {
			if u.IsNotable() {
				all = append(all, u)
			}
		}
	}
	for _, b := range m.ballots {
		u := usage("ballot_entries", m.event(b.host).spec.Name, b.entries.Len(), m.state.limits.BallotEntriesMax)
		if b.state == holdfast.BallotOpen && u.IsNotable() {
			all = append(all, u)
		}
	}
	return all
}
