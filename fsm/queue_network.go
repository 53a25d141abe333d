package fsm

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file counts a waiting room's entries by network, so that a network with many has no more than its weight in the draw and
// in admission. draw.NetworkWeight has the rule, and docs/concepts/bots.md the reasons.

// networkTable has the networks of one queue, in the order of their first entries.
type networkTable struct {
	records container.Array[networkRecord]
	// latest has the latest entry, and the latest of another network than that one.
	latest [2]networkEntry
	// ofEntry has the network from which a visitor has joined, by queue number. It is set when they get a buyer record.
	ofEntry container.Array[holdfast.Trait]

	networksDerived
}

// networksDerived is missing from a StateView.
type networksDerived struct{ indexOf map[holdfast.Trait]uint32 }

func (t *networkTable) rebuild() {
	t.networksDerived = networksDerived{indexOf: make(map[holdfast.Trait]uint32, t.count())}
	for index := range t.count() {
		t.indexOf[t.records.At(index).ID] = index
	}
}

type networkRecord struct {
	ID      holdfast.Trait
	Entries uint32
	Turns   uint32 // sessions that its visitors have started
}

type networkEntry struct {
	network holdfast.Trait
	number  holdfast.QueueNumber
}

func (t *networkTable) freeze(pin *container.Pin) networkTable {
	return networkTable{records: container.FreezeArray(&t.records, pin), latest: t.latest,
		ofEntry: container.FreezeArray(&t.ofEntry, pin)}
}

func (t *networkTable) count() uint32 { return uint32(t.records.Len()) }

// addEntry counts a new entry. It ignores one without a network, and one of a new network while the table is full.
func (t *networkTable) addEntry(network holdfast.Trait, number holdfast.QueueNumber, networksMax int) {
	index, isKnown := t.indexOf[network]
	if network.IsZero() || !isKnown && t.records.Len() == networksMax {
		return
	}
	if !isKnown {
		index = t.add(networkRecord{ID: network})
	}
	t.records.Edit(index).Entries++
	if t.latest[0].network != network {
		t.latest[1] = t.latest[0]
	}
	t.latest[0] = networkEntry{network, number}
}

func (t *networkTable) add(record networkRecord) (index uint32) {
	if t.indexOf == nil {
		t.indexOf = map[holdfast.Trait]uint32{}
	}
	index = t.count()
	t.records.Grow(int(index) + 1)
	*t.records.Edit(index) = record
	t.indexOf[record.ID] = index
	return index
}

func (t *networkTable) addTurn(network holdfast.Trait) {
	if index, isKnown := t.indexOf[network]; isKnown {
		t.records.Edit(index).Turns++
	}
}

func (t *networkTable) networkOf(number holdfast.QueueNumber) holdfast.Trait {
	if int(number) >= t.ofEntry.Len() {
		return holdfast.Trait{}
	}
	return *t.ofEntry.At(uint32(number))
}

func (t *networkTable) setNetworkOf(number holdfast.QueueNumber, network holdfast.Trait) {
	if t.networkOf(number) != network {
		t.ofEntry.Grow(max(int(number)+1, t.ofEntry.Len()))
		*t.ofEntry.Edit(uint32(number)) = network
	}
}

// networkOfTurn returns the network from which a buyer has joined the waiting room of a date, or zero.
func (m *Machine) networkOfTurn(e *event, buyer holdfast.BuyerID) holdfast.Trait {
	room := m.state.roomOf(e)
	if room.queue == nil {
		return holdfast.Trait{}
	}
	slot := m.findBuyer(room, buyer)
	if _, isQueued := m.queueStateOf(slot); !isQueued {
		return holdfast.Trait{}
	}
	return room.queue.networks.networkOf(m.state.buyers.At(slot).QueueNumber)
}

// eraseNetworkOfTurns erases from which networks a buyer has joined the waiting rooms of a show.
func (m *Machine) eraseNetworkOfTurns(e *event, buyer holdfast.BuyerID) {
	for _, date := range m.state.showOf(e) {
		slot := m.findBuyer(date, buyer)
		if _, isQueued := m.queueStateOf(slot); isQueued {
			date.queue.networks.setNetworkOf(m.state.buyers.At(slot).QueueNumber, holdfast.Trait{})
		}
	}
}

// hasUsedItsTurns reports whether a network has had as many turns as it has weight.
func (t *networkTable) hasUsedItsTurns(network holdfast.Trait) bool {
	index, isKnown := t.indexOf[network]
	return isKnown && t.records.At(index).Turns >= draw.NetworkWeight(t.records.At(index).Entries, t.count())
}

// latestOfOthers returns the number of the latest entry of any other network, or 0.
func (t *networkTable) latestOfOthers(network holdfast.Trait) holdfast.QueueNumber {
	if t.latest[0].network == network {
		return t.latest[1].number
	}
	return t.latest[0].number
}

// weighNetworks returns the weights for the draw of an event's queue, with the entries that it has now.
func (m *Machine) weighNetworks(e *event) (w draw.Weights) {
	t := &e.queue.networks
	bansNetworks := m.state.hasDecisions(e)
	for index := range t.count() {
		n := t.records.At(index)
		isBanned := bansNetworks && m.state.isNetworkBanned(e, n.ID)
		if isBanned || !e.queueSpec.Unweighted && draw.NetworkWeight(n.Entries, t.count()) < n.Entries {
			w.Crowded = append(w.Crowded, draw.CrowdedNetwork{ID: n.ID, Entries: n.Entries, Banned: isBanned})
			w.Networks = t.count()
		}
	}
	slices.SortFunc(w.Crowded, func(a, b draw.CrowdedNetwork) int { return a.ID.Compare(b.ID) })
	return w
}

// setWeights stores the weights of the draw, and what follows from them.
func (q *queueRecord) setWeights(w draw.Weights) {
	var firstBytes []string
	for _, n := range w.Crowded {
		firstBytes = append(firstBytes, hex.EncodeToString(n.ID[:1]))
	}
	q.weights = w
	q.deferredSize = w.Deferred()
	q.crowded = strings.Join(slices.Compact(firstBytes), "")
}

// frontSize returns the first position after the entries that the draw has not deferred.
func (q *queueRecord) frontSize() holdfast.QueuePosition {
	return holdfast.QueuePosition(q.drawSize - q.deferredSize)
}

// mustGiveWay reports whether a visitor whose first turn has come at a position goes to the back instead. That is so if the draw
// has not given them that turn, their network has had its share of turns, and a visitor of another network waits behind them.
func (e *event) mustGiveWay(position holdfast.QueuePosition, network holdfast.Trait) bool {
	q := e.queue
	other := q.networks.latestOfOthers(network)
	otherWaits := uint32(other) >= q.drawSize && holdfast.QueuePosition(other) > position
	return !e.queueSpec.Unweighted && position >= q.frontSize() && otherWaits && q.networks.hasUsedItsTurns(network)
}

func (q *queueRecord) writeNetworks(f *frame.Writer) {
	f.Record()
	for _, entry := range q.networks.latest {
		f.Bytes(entry.network[:])
		f.U32(uint32(entry.number))
	}
	f.U32(q.networks.count())
	for index := range q.networks.count() {
		n := q.networks.records.At(index)
		f.Record()
		f.Bytes(n.ID[:])
		f.U32(n.Entries)
		f.U32(n.Turns)
	}
	f.U32(q.weights.Networks)
	f.U32(uint32(len(q.weights.Crowded)))
	for _, n := range q.weights.Crowded {
		f.Record()
		f.Bytes(n.ID[:])
		f.U32(n.Entries)
		f.Bool(n.Banned)
	}
	for number := range holdfast.QueueNumber(q.networks.ofEntry.Len()) {
		if network := q.networks.networkOf(number); !network.IsZero() {
			f.Record()
			f.Bool(true)
			f.U32(uint32(number))
			f.Bytes(network[:])
		}
	}
	f.Bool(false)
}

func (q *queueRecord) readNetworks(f *frame.Reader) {
	t := &q.networks
	for i := range t.latest {
		f.Bytes(t.latest[i].network[:])
		t.latest[i].number = holdfast.QueueNumber(f.U32())
	}
	for i, count := 0, f.Count("networks", holdfast.QueueNetworksMax); i < count && !f.Failed(); i++ {
		var n networkRecord
		f.Bytes(n.ID[:])
		n.Entries = f.U32()
		n.Turns = f.U32()
		if _, isRepeated := t.indexOf[n.ID]; isRepeated || n.ID.IsZero() || n.Entries == 0 {
			f.Fail("a queue has a network twice, or one without entries")
		}
		t.add(n)
	}
	w := draw.Weights{Networks: f.U32()}
	for range f.Count("crowded networks", int(t.count())) {
		var n draw.CrowdedNetwork
		f.Bytes(n.ID[:])
		n.Entries = f.U32()
		n.Banned = f.Bool()
		w.Crowded = append(w.Crowded, n)
	}
	if err := w.Check(q.drawSize); err != nil {
		f.Fail("the weights of a queue: %v", err)
		return
	}
	q.weights = w
	for f.Bool() && !f.Failed() {
		number := f.U32()
		var network holdfast.Trait
		f.Bytes(network[:])
		if number >= q.entryCount || int(number) < t.ofEntry.Len() || network.IsZero() {
			f.Fail("the network of queue entry %d is zero, or out of order", number)
			return
		}
		t.setNetworkOf(holdfast.QueueNumber(number), network)
	}
}
