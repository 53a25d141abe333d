package operation

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file checks the filters of the lists of orders and events, and turns them into those of the nodes.

// parseFilterTime returns Unix milliseconds, or 0 for the empty text.
func parseFilterTime(field, text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, apierror.Invalid(field, "give a time such as 2027-03-01T00:00:00Z")
	}
	return max(t.UnixMilli(), 1), nil
}

// parsePeriod parses the two ends of a period, either of which may be missing. The fields name them in errors.
func parsePeriod(fromField, from, beforeField, before string) (fromMs, beforeMs int64, err error) {
	if fromMs, err = parseFilterTime(fromField, from); err != nil {
		return 0, 0, err
	}
	if beforeMs, err = parseFilterTime(beforeField, before); err != nil {
		return 0, 0, err
	}
	if beforeMs != 0 && beforeMs < fromMs {
		return 0, 0, apierror.Invalid(beforeField, "it is earlier than %s", fromField)
	}
	return fromMs, beforeMs, nil
}

func parseOrderFilter(in organizer.OrderFilter) (f query.OrderFilter, err error) {
	if in.Status != "" {
		var names []string
		for status := holdfast.StatusRefundFailed; status <= holdfast.StatusCancelled; status++ {
			names = append(names, status.String())
		}
		at := slices.Index(names, in.Status)
		if at < 0 {
			return f, apierror.Invalid("status", "it must be one of %s", strings.Join(names, ", "))
		}
		f.Status = holdfast.StatusRefundFailed + holdfast.OrderStatus(at)
	}
	if in.Metadata != "" {
		f.MetadataKey, f.MetadataValue, _ = strings.Cut(in.Metadata, "=")
		if err := (holdfast.Metadata{f.MetadataKey: f.MetadataValue}).Validate(); err != nil {
			return f, err
		}
		if f.MetadataValue == "" && f.MetadataKey != in.Metadata { // a script whose variable is empty must not get all orders
			return f, apierror.Invalid("metadata", `give a value after "=", or only the key`)
		}
	}
	f.SoldFromMs, f.SoldBeforeMs, err = parsePeriod("sold_from", in.SoldFrom, "sold_before", in.SoldBefore)
	return f, err
}

// parseEventFilter leaves the cursor and the limit to the caller.
func parseEventFilter(in *organizer.EventsRequest) (f holdfast.EventFilter, err error) {
	f = holdfast.EventFilter{Show: in.Show, NewestFirst: in.NewestFirst, Search: in.Search, Status: holdfast.EventStatus(in.Status)}
	if in.Name != "" {
		f.Names = []string{in.Name}
	}
	if f.FromMs, f.StartsBeforeMs, err = parsePeriod("from", in.From, "before", in.Before); err != nil {
		return f, err
	}
	f.ByDate = in.From != "" || in.Before != ""
	if f.ByDate && f.NewestFirst {
		return f, apierror.Invalid("newest_first", "with from or before, the list is in the order of the dates")
	}
	return f, f.Validate()
}
