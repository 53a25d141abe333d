package frontend

import (
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// This file has seat wishes in the HTTP API, and wishpages.go has their pages. See docs/concepts/wishes.md.

// wishRequest asks for the best tickets, seats or standing places, that meet all its conditions.
type wishRequest struct {
	Count       int  `json:"count"`
	Wheelchairs int  `json:"wheelchairs,omitempty"` // how many of the tickets are wheelchair spaces
	AllowSplit  bool `json:"allow_split,omitempty"` // accept seats that are not adjacent
	// The most that one ticket may cost, with fees and tax; 0 means no limit.
	PriceMaxMinor int64 `json:"price_max_minor,omitempty"`
	// At most 7 sections, in order of preference; none means any.
	Sections   []int `json:"sections,omitempty"`
	OrAnywhere bool  `json:"or_anywhere,omitempty"` // if none of the sections has the tickets, take any other
}

// choiceResponse is something close to a refused wish that was available at the time.
type choiceResponse struct {
	PriceMinor int64       `json:"price_minor"` // of the dearest ticket, with fees and tax
	Wish       wishRequest `json:"wish"`        // send it to hold these tickets
}

// wishSectionsMax leaves room in the command for "or anywhere".
const wishSectionsMax = holdfast.WishSectionsMax - 1

func (w *wishRequest) selection() (out command.SeatSelection, err error) {
	switch {
	case w.Count < 1 || w.Count > holdfast.UnitsPerHoldMax:
		return out, apierror.Invalid(
			"wish.count",
			"the count is %d, but must be 1 to %d",
			w.Count,
			holdfast.UnitsPerHoldMax,
		)
	case w.Wheelchairs < 0 || w.Wheelchairs > w.Count:
		return out, apierror.Invalid(
			"wish.wheelchairs",
			"the number of wheelchair spaces is %d, but must be 0 to %d",
			w.Wheelchairs,
			w.Count,
		)
	case w.PriceMaxMinor < 0:
		return out, apierror.Invalid(
			"wish.price_max_minor",
			"the highest price is %d, but cannot be negative",
			w.PriceMaxMinor,
		)
	case len(w.Sections) > wishSectionsMax:
		return out, apierror.Invalid(
			"wish.sections",
			"%d sections were given; give at most %d",
			len(w.Sections),
			wishSectionsMax,
		)
	}
	wish := &command.Wish{PriceMaxMinor: w.PriceMaxMinor, Wheelchairs: uint8(w.Wheelchairs)}
	for _, section := range w.Sections {
		if section < 0 || section >= int(holdfast.AnySection) {
			return out, apierror.Invalid("wish.sections", "there is no section %d", section)
		}
		wish.Sections = append(wish.Sections, holdfast.SectionIndex(section))
	}
	if w.OrAnywhere && len(w.Sections) > 0 {
		wish.Sections = append(wish.Sections, holdfast.AnySection)
	}
	return command.SeatSelection{
		Kind:     command.SelectWish,
		Count:    uint8(w.Count),
		Adjacent: !w.AllowSplit,
		Wish:     wish,
	}, nil
}

func choiceResponses(choices []holdfast.WishChoice) (out []choiceResponse) {
	for _, c := range choices {
		wish := wishRequest{Count: int(c.Count), Wheelchairs: int(c.Wheelchairs), AllowSplit: !c.Adjacent,
			PriceMaxMinor: c.PriceMaxMinor()}
		if c.Section != holdfast.AnySection {
			wish.Sections = []int{int(c.Section)}
		}
		out = append(out, choiceResponse{PriceMinor: c.PriceMinor, Wish: wish})
	}
	return out
}

// takeTurn starts the session of a visitor whose turn has come, as a poll would, so that a wish needs only one request.
// In every other case it leaves the answer to the shard, which refuses a hold without a session.
func (s *Server) takeTurn(r *request) error {
	entry, err := s.queueEntry(r)
	if err != nil {
		return nil
	}
	poll := *r
	poll.idempotencyKey = "" // the key belongs to the hold; starting a session twice is harmless
	_, changed, err := s.advanceEntry(&poll, &entry)
	if changed {
		s.issueToken(r, &entry)
	}
	if status, _ := httpError(err); err != nil && status >= http.StatusTooManyRequests {
		return err // the client repeats the request, and its key must still be unused then
	}
	return nil
}
