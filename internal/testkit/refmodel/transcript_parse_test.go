package refmodel

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file parses the test scripts (transcripts) in fsm/testdata. A line that cannot be parsed fails the test.

// parse parses one command of a test script, and the indented lines below it. For a line like "h1 = ...", which names
// its result, label is "h1: ". Otherwise label is empty.
func (s *transcript) parse(line string, below []string) (label string, c command.Command) {
	name := ""
	key := ""
	valid := 30 * time.Second
	if before, after, labelled := strings.Cut(line, " = "); labelled {
		var until string
		if name, until, labelled = strings.Cut(before, " for "); labelled {
			valid = duration(s.t, until)
		}
		name, key, _ = strings.Cut(name, " key ")
		label = name + ": "
		line = after
	}
	words := strings.Fields(line)
	h := command.Header{Event: 1}
	if event, err := holdfast.ParseEventID(words[0]); err == nil {
		h.Event = event
		words = words[1:]
	}
	h.ID = s.id(name, valid)
	copy(h.IdempotencyKey[:], key)
	verb := words[0]
	args := words[1:]
	need := func(n int) {
		if len(args) < n {
			s.t.Fatalf("%q: %s needs %d words; got len(args) = %v, want at least %v", line, verb, n, len(args), n)
		}
	}
	switch verb {
	case "hold":
		need(2)
		cmd := &command.Hold{Header: h, Buyer: s.buyer(args[0])}
		cmd.Code, args = accessCode(args)
		cmd.Allocation, cmd.Selections = s.wants(h.Event, args[1:])
		c = cmd
	case "staff-hold":
		need(1)
		cmd := &command.StaffHold{Header: h}
		cmd.Allocation, cmd.Selections = s.wants(h.Event, args)
		c = cmd
	case "swap":
		need(3)
		cmd := &command.Swap{Header: h, Buyer: s.buyer(args[0]), Hold: s.hold(args[1])}
		cmd.Code, args = accessCode(args)
		cmd.Allocation, cmd.Selections = s.wants(h.Event, args[2:])
		c = cmd
	case "extend":
		need(2)
		c = &command.Extend{Header: h, Buyer: s.buyer(args[0]), Hold: s.hold(args[1])}
	case "release":
		need(2)
		c = &command.Release{
			Header:   h,
			Buyer:    s.buyer(args[0]),
			Hold:     s.hold(args[1]),
			CoolDown: len(args) > 2 && args[2] == "cool-down",
		}
	case "types":
		need(3)
		cmd := &command.SetPriceTypes{Header: h, Buyer: s.buyer(args[0]), Hold: s.hold(args[1])}
		for _, arg := range args[2:] {
			seat, name, _ := strings.Cut(arg, "=")
			cmd.Seats = append(cmd.Seats, command.SeatPriceType{
				Seat: s.unit(h.Event, seat),
				Type: s.priceType(h.Event, name),
			})
		}
		c = cmd
	case "pay":
		need(4)
		c = &command.BeginPayment{
			Header:  h,
			Buyer:   s.buyer(args[0]),
			Hold:    s.hold(args[1]),
			Attempt: s.attempt(args[2]),
			Amount:  s.money(args[3]),
		}
	case "sell":
		need(3)
		c = s.sell(h, args)
	case "put":
		need(1)
		c = &command.PutEvent{Header: h, ExpectedVersion: uint32(number(s.t, args[0])), Spec: s.spec(h.Event, below)}
	case "open":
		c = &command.SetSale{Header: h, State: holdfast.SaleOpen}
	case "pause":
		c = &command.SetSale{Header: h, State: holdfast.SalePaused}
	case "close":
		c = &command.SetSale{Header: h, State: holdfast.SaleClosed}
	case "block", "unblock":
		need(1)
		c = &command.Block{Header: h, Unblock: verb == "unblock", Seats: s.units(h.Event, args)}
	case "codes":
		need(1)
		c = s.putCodes(h, args)
	case "hash-state":
		c = &command.HashState{Header: h}
	default:
		if c = cmp.Or(s.parseQueue(h, verb, args), s.parseBallot(h, verb, args), s.parseChange(h, verb, args)); c == nil {
			s.t.Fatalf("%q: unknown command %q", line, verb)
		}
	}
	var d command.Decoder
	if _, err := d.CheckBatch(command.Append(nil, c)); err != nil {
		s.t.Fatalf("%q: %v", line, err)
	}
	return label, c
}

// hold returns the hold ID that a label stands for. For an unused label it returns an ID that matches no hold.
func (s *transcript) hold(label string) holdfast.HoldID {
	if id, ok := s.ids[label]; ok {
		return holdfast.HoldID(id)
	}
	// The label "offerN" stands for the hold of the Nth waitlist offer of event 1.
	if n, ok := strings.CutPrefix(label, "offer"); ok {
		id := holdfast.HoldID{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 9: 1, 15: byte(number(s.t, n))}
		s.names[holdfast.CommandID(id)] = label
		return id
	}
	return holdfast.HoldID{0xFF}
}

func (s *transcript) sell(h command.Header, args []string) *command.Sell {
	c := &command.Sell{Header: h, Hold: s.hold(args[0])}
	kinds := []string{"paid", "free", "invoiced"}
	c.SaleKind = holdfast.SaleKind(slices.Index(kinds, args[1]) + 1)
	args = args[2:]
	if c.SaleKind == holdfast.SoldByPayment {
		c.Attempt = s.attempt(args[0])
		args = args[1:]
	}
	c.Amount = s.money(args[0])
	if len(args) > 1 {
		c.Payment = args[1]
	}
	return c
}

func (s *transcript) attempt(text string) holdfast.Attempt {
	return holdfast.Attempt(number(s.t, strings.TrimPrefix(text, "#")))
}

func (s *transcript) money(text string) holdfast.Money {
	n := len(text) - 3
	return holdfast.Money{AmountMinor: int64(number(s.t, text[:n])), Currency: holdfast.Currency(text[n:])}
}

func (s *transcript) units(event holdfast.EventID, names []string) (units []holdfast.SeatIndex) {
	for _, name := range names {
		units = append(units, s.unit(event, name))
	}
	return units
}

// wish parses the words after "wish" in "wish 3 in circle in any upto 5000 wheelchairs 1 apart".
func (s *transcript) wish(spec *eventspec.Spec, words []string) command.SeatSelection {
	w := &command.Wish{}
	selection := command.SeatSelection{Kind: command.SelectWish, Count: uint8(number(s.t, words[0])), Wish: w,
		Adjacent: words[len(words)-1] != "apart"}
	for words = words[1:]; len(words) > 1; words = words[2:] {
		switch {
		case words[0] == "in" && words[1] == "any":
			w.Sections = append(w.Sections, holdfast.AnySection)
		case words[0] == "in":
			w.Sections = append(w.Sections, sectionNamed(spec, words[1]))
		case words[0] == "upto":
			w.PriceMaxMinor = int64(number(s.t, words[1]))
		case words[0] == "wheelchairs":
			w.Wheelchairs = uint8(number(s.t, words[1]))
		default:
			s.t.Fatalf("unknown option %q of a wish", words[0])
		}
	}
	return selection
}

// wants parses a seat request, such as "sponsor: A1 A2 and best 2 in stalls of vip adjacent and general 3 floor".
func (s *transcript) wants(
	event holdfast.EventID, words []string,
) (allocation holdfast.AllocationIndex, selections []command.SeatSelection) {
	spec := s.specOf(event)
	if name, ok := strings.CutSuffix(words[0], ":"); ok {
		at := indexOrLen(spec.Allocations, func(a eventspec.Allocation) bool { return a.Name == name })
		allocation = holdfast.AllocationIndex(at + 1)
		words = words[1:]
	}
	for _, part := range strings.Split(strings.Join(words, " "), " and ") {
		words := strings.Fields(part)
		switch words[0] {
		case "best":
			selection := command.SeatSelection{
				Kind:    command.SelectBest,
				Section: holdfast.AnySection,
				Tier:    holdfast.AnyTier,
				Count:   uint8(number(s.t, words[1])),
			}
			for words = words[2:]; len(words) > 0; {
				switch words[0] {
				case "in":
					selection.Section = sectionNamed(&spec, words[1])
					words = words[2:]
				case "of":
					selection.Tier = tierNamed(&spec, words[1])
					words = words[2:]
				case "adjacent":
					selection.Adjacent = true
					words = words[1:]
				default:
					s.t.Fatalf("unknown option %q of a best selection", words[0])
				}
			}
			selections = append(selections, selection)
		case "wish":
			selections = append(selections, s.wish(&spec, words[1:]))
		case "wheelchair":
			selections = append(selections,
				command.SeatSelection{Kind: command.SelectWheelchair, Section: holdfast.AnySection,
					Tier: holdfast.AnyTier, Count: uint8(number(s.t, words[1]))})
		case "add-on":
			selections = append(selections, command.SeatSelection{
				Kind:    command.SelectAddOn,
				Count:   uint8(number(s.t, words[1])),
				Section: sectionNamed(&spec, words[2]),
			})
		case "general":
			selections = append(selections, command.SeatSelection{
				Kind:    command.SelectGeneral,
				Count:   uint8(number(s.t, words[1])),
				Section: sectionNamed(&spec, words[2]),
			})
		default:
			units := s.units(event, words)
			selections = append(selections, command.SeatSelection{
				Kind:  command.SelectSeats,
				Seats: units,
				Count: uint8(len(units)),
			})
		}
	}
	return allocation, selections
}

// specOf returns the description of an event, or an empty one if the event is unknown.
func (s *transcript) specOf(event holdfast.EventID) eventspec.Spec {
	if e := s.model.events[event]; e != nil {
		return e.spec
	}
	return eventspec.Spec{}
}

// indexOrLen is like slices.IndexFunc, but returns len(list) if nothing matches. So an unknown name in a transcript
// becomes an index that is out of range, which the machine must refuse.
func indexOrLen[T any](list []T, match func(T) bool) int {
	if at := slices.IndexFunc(list, match); at >= 0 {
		return at
	}
	return len(list)
}

func (s *transcript) priceType(event holdfast.EventID, name string) holdfast.PriceTypeIndex {
	types := s.specOf(event).Prices.Types
	return holdfast.PriceTypeIndex(indexOrLen(types, func(t eventspec.PriceType) bool { return t.Name == name }))
}

func tierNamed(spec *eventspec.Spec, name string) holdfast.TierIndex {
	return holdfast.TierIndex(indexOrLen(spec.Tiers, func(t eventspec.Tier) bool { return t.Name == name }))
}

func sectionNamed(spec *eventspec.Spec, name string) holdfast.SectionIndex {
	return holdfast.SectionIndex(indexOrLen(spec.Sections, func(s eventspec.Section) bool { return s.Name == name }))
}

// spec parses an event description. The defaults are the name gala, no title, and the currency eur.
//
//	title Great gala
//	types adult child=2        price types, with the most tickets in an order
//	tier vip 5000 2000         the price of each type
//	step vip 3000 1000 until=5s seats=3
//	section stalls vip
//	row A 8                    seats 1 to 8, of the section's tier
//	row B 11-20 std            seats 11 to 20, of another tier
//	places 100                 instead of rows
//	allocation sponsor A1-4 floor.1-10 owner=ACME release=50s
//	accessible ..wcc release=section per-order=1    wheelchair spaces and companion seats of the last row
//	phase members opens=10s closes=20s codes on=public,members per-order=2 per-person=4 waiting-room=5s
//	rules ttl=5s pay=10s extension=2s cool-down=3s per-hold=4 per-buyer=6 no-orphans many-holds skip-cool-down
func (s *transcript) spec(event holdfast.EventID, lines []string) eventspec.Spec {
	spec := eventspec.Spec{Name: "gala", Currency: "eur"}
	if event != 1 { // with one name they would be dates of a show
		spec.Name = fmt.Sprint("gala-", uint64(event))
	}
	for _, line := range lines {
		words := strings.Fields(line)
		verb := words[0]
		args := words[1:]
		switch verb {
		case "name":
			spec.Name = args[0]
		case "show":
			spec.Details.Show = args[0]
		case "title":
			spec.Title = strings.Join(args, " ")
		case "currency":
			spec.Currency = holdfast.Currency(args[0])
		case "tier":
			spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: args[0], PriceMinor: int64(number(s.t, args[1]))})
			for i, price := range args[2:] {
				t := &spec.Prices.Types[i+1]
				t.TierMinor = append(t.TierMinor, int64(number(s.t, price)))
			}
		case "types":
			for _, arg := range args {
				name, most, limited := strings.Cut(arg, "=")
				t := eventspec.PriceType{Name: name}
				if limited {
					t.PerOrderMax = uint8(number(s.t, most))
				}
				spec.Prices.Types = append(spec.Prices.Types, t)
			}
		case "needs-code": // the price type declared last requires an access code
			spec.Prices.Types[len(spec.Prices.Types)-1].NeedsCode = true
		case "add-on": // arguments: name, price, stock, limit per order
			spec.AddAddOn(args[0], int64(number(s.t, args[1])), uint32(number(s.t, args[2])),
				uint8(number(s.t, args[3])))
		case "step":
			step := eventspec.PriceStep{Name: "early", Tier: eventspec.TierOf(tierNamed(&spec, args[0]))}
			for _, arg := range args[1:] {
				if until, ok := strings.CutPrefix(arg, "until="); ok {
					step.Until.UnixMs = transcriptStart + duration(s.t, until).Milliseconds()
				} else if seats, ok := strings.CutPrefix(arg, "seats="); ok {
					step.Seats = uint32(number(s.t, seats))
				} else {
					step.TypeMinor = append(step.TypeMinor, int64(number(s.t, arg)))
				}
			}
			spec.Prices.Steps = append(spec.Prices.Steps, step)
		case "section":
			spec.Sections = append(spec.Sections, eventspec.Section{
				Name: args[0],
				Tier: eventspec.TierOf(tierNamed(&spec, args[1])),
			})
		case "row":
			row := eventspec.Row{Label: args[0], First: 1}
			first, last, numbered := strings.Cut(args[1], "-")
			if numbered {
				row.First = uint16(number(s.t, first))
				row.Seats = uint16(number(s.t, last)) - row.First + 1
			} else {
				row.Seats = uint16(number(s.t, first))
			}
			if len(args) > 2 {
				row.Tier = eventspec.TierOf(tierNamed(&spec, args[2]))
			}
			section := &spec.Sections[len(spec.Sections)-1]
			section.Rows = append(section.Rows, row)
		case "places":
			spec.Sections[len(spec.Sections)-1].Capacity = uint32(number(s.t, args[0]))
		case "phase":
			spec.Phases = append(spec.Phases, s.phase(&spec, args))
		case "allocation":
			a := eventspec.Allocation{Name: args[0]}
			for _, text := range args[1:] {
				if owner, ok := strings.CutPrefix(text, "owner="); ok {
					a.Owner = owner
					continue
				}
				if at, ok := strings.CutPrefix(text, "release="); ok {
					a.Release.UnixMs = transcriptStart + duration(s.t, at).Milliseconds()
					continue
				}
				a.Spans = append(a.Spans, s.span(&spec, text))
			}
			spec.Allocations = append(spec.Allocations, a)
		case "accessible":
			s.accessible(&spec, args)
		case "exchanges":
			s.allowExchanges(&spec, args)
		case "rules":
			spec.HoldRules = s.rules(args)
		case "queue":
			spec.Queue = s.queueRules(args)
		default:
			s.t.Fatalf("%q: unknown line %s in an event description", line, verb)
		}
	}
	return spec
}

// accessible marks seats of the last row by a pattern, in which w is a wheelchair space and c a companion seat. It puts
// them into the allocation "accessible".
func (s *transcript) accessible(spec *eventspec.Spec, args []string) {
	if spec.Accessible.Allocation == holdfast.Public {
		spec.Allocations = append(spec.Allocations, eventspec.Allocation{Name: "accessible"})
		spec.Accessible.Allocation = holdfast.AllocationIndex(len(spec.Allocations))
	}
	allocation := &spec.Allocations[spec.Accessible.Allocation-1]
	section := len(spec.Sections) - 1
	rows := spec.Sections[section].Rows
	row := &rows[len(rows)-1]
	seats := row.SeatList()
	for i, letter := range args[0] {
		seats[i].Access = eventspec.SeatAccess(strings.IndexRune(".wc", letter))
		if letter != '.' {
			allocation.Spans = append(allocation.Spans, eventspec.Span{Section: holdfast.SectionIndex(section),
				Row: uint16(len(rows) - 1), First: uint32(i), Last: uint32(i)})
		}
	}
	*row = eventspec.NewRow(row.Label, row.Tier, seats)
	for _, arg := range args[1:] {
		switch name, value, _ := strings.Cut(arg, "="); name {
		case "release":
			spec.Accessible.Release = eventspec.ReleaseScope(
				slices.Index([]string{"house", "section", "tier", "never"}, value))
		case "per-order":
			spec.Accessible.SpacesPerOrder = uint8(number(s.t, value))
		default:
			s.t.Fatalf("unknown option %q of accessible seats", arg)
		}
	}
}

// span parses a range of seats, such as "A1-4" (seats 1 to 4 of row A) or "floor.1-10" (places 1 to 10 of the
// general-admission section "floor").
func (s *transcript) span(spec *eventspec.Spec, text string) eventspec.Span {
	from, to, _ := strings.Cut(text, "-")
	for i, section := range spec.Sections {
		if digits, ok := strings.CutPrefix(from, section.Name+"."); ok && section.General() {
			return eventspec.Span{
				Section: holdfast.SectionIndex(i),
				First:   uint32(number(s.t, digits)) - 1,
				Last:    uint32(number(s.t, to)) - 1,
			}
		}
		for j, row := range section.Rows {
			if digits, ok := strings.CutPrefix(from, row.Label); ok {
				first := uint32(number(s.t, row.SeatLabel(0)))
				return eventspec.Span{
					Section: holdfast.SectionIndex(i),
					Row:     uint16(j),
					First:   uint32(number(s.t, digits)) - first,
					Last:    uint32(number(s.t, to)) - first,
				}
			}
		}
	}
	s.t.Fatalf("unknown seats %s", text)
	return eventspec.Span{}
}

func (s *transcript) rules(args []string) (r eventspec.HoldRules) {
	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		ms := func() uint32 { return uint32(duration(s.t, value) / time.Millisecond) }
		switch name {
		case "ttl":
			r.HoldTTLMs = ms()
		case "pay":
			r.PayWindowMs = ms()
		case "extension":
			r.ExtensionMs = ms()
		case "cool-down":
			r.CoolDownMs = ms()
		case "per-hold":
			r.SeatsPerHold = uint8(number(s.t, value))
		case "per-buyer":
			r.SeatsPerBuyer = uint16(number(s.t, value))
		case "no-orphans":
			r.NoOrphans = true
		case "many-holds":
			r.ManyOpenHolds = true
		case "skip-cool-down":
			r.SkipCoolDown = true
		default:
			s.t.Fatalf("unknown rule %q", arg)
		}
	}
	return r
}

// The functions below parse sale phases and access codes in test scripts (see transcript.spec). In a phase, the options
// "codes" and "addresses=ann@example.org" say who may buy, and "waiting-room" says how much earlier than the phase its
// queue opens. Example commands:
//
//	codes ann-1 ann-2 uses=1 phase=members allocation=sponsor seats=A1,A2      creates or changes codes
//	codes ann-1 revoked
//	hold ann A1 code=ann-1

func (s *transcript) phase(spec *eventspec.Spec, args []string) eventspec.Phase {
	p := eventspec.Phase{Name: args[0]}
	for _, arg := range args[1:] {
		name, value, _ := strings.Cut(arg, "=")
		instant := func() int64 { return transcriptStart + duration(s.t, value).Milliseconds() }
		switch name {
		case "opens":
			p.Opens.UnixMs = instant()
		case "closes":
			p.Closes.UnixMs = instant()
		case "codes":
			p.Audience = eventspec.ForCodes
		case "addresses":
			p.Audience = eventspec.ForAddresses
			p.Addresses = []holdfast.AccessCode{email.MustParse(value).AccessCode()}
		case "on":
			for _, name := range strings.Split(value, ",") {
				at := slices.IndexFunc(spec.Allocations, func(a eventspec.Allocation) bool { return a.Name == name })
				// Named allocations are numbered from 1. An unknown name gives `at` = -1 and thus index 0, the public
				// allocation.
				p.Allocations = append(p.Allocations, holdfast.AllocationIndex(at+1))
			}
		case "per-order":
			p.SeatsPerOrder = uint8(number(s.t, value))
		case "per-person":
			p.SeatsPerPerson = uint16(number(s.t, value))
		case "waiting-room":
			p.WaitingRoom = true
			p.JoinLeadMs = uint32(duration(s.t, value).Milliseconds())
		case "ballot":
			p.Ballot.Closes.UnixMs = instant()
		case "draw-after":
			p.Ballot.DrawDelayMs = uint32(duration(s.t, value).Milliseconds())
		case "beacon":
			p.Ballot.Beacon = chainOf(uint32(duration(s.t, value).Milliseconds()))
		case "pay-within":
			p.Ballot.PayWithinMs = uint32(duration(s.t, value).Milliseconds())
		default:
			s.t.Fatalf("unknown property %q of a phase", arg)
		}
	}
	return p
}

// accessCode parses an optional last argument of the form code=… or address=…. It returns the access code and the
// remaining arguments.
func accessCode(args []string) (holdfast.AccessCode, []string) {
	last := len(args) - 1
	if code, ok := strings.CutPrefix(args[last], "code="); ok {
		return eventspec.AccessCodeOf(code), args[:last]
	}
	if address, ok := strings.CutPrefix(args[last], "address="); ok {
		return email.MustParse(address).AccessCode(), args[:last]
	}
	return holdfast.AccessCode{}, args
}

func (s *transcript) putCodes(h command.Header, args []string) *command.PutCodes {
	c := &command.PutCodes{Header: h}
	spec := s.specOf(h.Event)
	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		switch name {
		case "uses":
			c.UsesMax = uint32(number(s.t, value))
		case "phase":
			c.Phase = uint8(1 + slices.IndexFunc(spec.Phases, func(p eventspec.Phase) bool { return p.Name == value }))
		case "type":
			c.PriceType = s.priceType(h.Event, value)
		case "allocation":
			c.Allocation = holdfast.AllocationIndex(
				1 + slices.IndexFunc(spec.Allocations, func(a eventspec.Allocation) bool { return a.Name == value }))
		case "seats":
			c.Seats = s.units(h.Event, strings.Split(value, ","))
		case "revoked":
			c.Revoked = true
		default:
			c.Codes = append(c.Codes, eventspec.AccessCodeOf(name))
		}
	}
	return c
}
