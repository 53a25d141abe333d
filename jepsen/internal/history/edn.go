package history

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// WriteEDN writes the history in the EDN format of the original Jepsen tools: one map per line, ordered by time. Each
// :invoke is followed by :ok, :fail (refused) or :info (unknown outcome). Faults appear as operations of the :nemesis
// process.
func (h *History) WriteEDN(to io.Writer) error {
	var events []ednEvent
	for i := range h.Operations {
		events = append(events, ednEvents(i, &h.Operations[i])...)
	}
	for _, f := range h.Faults {
		what := ":" + strings.Join(f.Names, "+")
		events = append(events, ednEvent{f.From, ":nemesis", "info", what, ":start"},
			ednEvent{f.Healed, ":nemesis", "info", what, ":stop"})
	}
	slices.SortStableFunc(events, func(a, b ednEvent) int { return cmp.Compare(a.at, b.at) })
	out := bufio.NewWriter(to)
	for i, e := range events {
		fmt.Fprintf(out, "{:index %d, :time %d, :process %s, :type :%s, :f %s, :value %s}\n",
			i, int64(e.at), e.process, e.kind, e.f, e.value)
	}
	return out.Flush()
}

type ednEvent struct {
	at                      time.Duration
	process, kind, f, value string
}

// ednEvents returns the invocation and the completion of an operation. Each operation gets its own Jepsen process
// number, because Jepsen does not let a process continue after an unknown outcome.
func ednEvents(number int, o *Operation) []ednEvent {
	process := fmt.Sprint(number)
	f := ":" + o.Kind.String()
	value := func(more string) string {
		return fmt.Sprintf("{:client %d, :hold %q, :buyer %q, :seats %v%s%s}",
			o.Client, id(o.Hold), id(o.Buyer), o.Seats, ednRequest(o), more)
	}
	invoke := ednEvent{o.Call, process, "invoke", f, value("")}
	if o.Unknown() {
		return []ednEvent{invoke, {o.Call, process, "info", f, value("")}}
	}
	kind := "ok"
	if o.Outcome != holdfast.OK {
		kind = "fail"
	}
	more := fmt.Sprintf(", :outcome %d, :text %q, :index %d, :slot %d",
		o.Outcome, o.Outcome.String(), o.LogPosition.Index, o.LogPosition.Slot)
	if o.Kind == Read {
		var states []string
		for _, s := range o.States {
			states = append(states, ":"+s.String())
		}
		more += ", :states [" + strings.Join(states, " ") + "]"
	}
	return []ednEvent{invoke, {o.Return, process, kind, f, value(more)}}
}

// ednRequest formats the optional request fields of an operation, such as its seat selections, as EDN.
func ednRequest(o *Operation) (asked string) {
	if o.Selection != nil {
		var wants []string
		for _, selection := range append([]Selection{*o.Selection}, o.MoreSelections...) {
			wants = append(wants,
				fmt.Sprintf("{:count %d, :section %d, :tier %d, :adjacent %v, :general %v, :seats %v}", selection.Count,
					selection.Section, selection.Tier, selection.Adjacent, selection.General, selection.Seats))
		}
		asked += ", :wants [" + strings.Join(wants, " ") + "]"
		if w := o.Selection.Wish; w != nil {
			asked += fmt.Sprintf(", :wish {:sections %d, :price-max %d}", w.Sections, w.PriceMaxMinor)
		}
	}
	switch o.Kind {
	case Swap:
		asked += fmt.Sprintf(", :had %v", o.PreviousSeats)
	case Pay, Sell:
		asked += fmt.Sprintf(", :attempt %d", o.Attempt)
	case SetSale:
		asked += ", :sale :" + o.Sale.String()
	case PutEvent:
		asked += fmt.Sprintf(", :version %d, :price %d", o.EventChange.Version, o.EventChange.Price)
	}
	return asked
}
