package operation

import (
	"cmp"
	"fmt"
	"iter"
	"regexp"
	"strconv"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

const limitDefault = 50

var errCursor = apierror.Invalid("cursor", "it is not from this list")

// The forms of the cursors of pageOf.
var (
	numberCursor  = regexp.MustCompile(`^\d{10}$`)
	timeCursor    = regexp.MustCompile(`^\d{13}\.\d{5,}$`)
	addressCursor = regexp.MustCompile(`^[a-z0-9-]+ .+@`)
	nameCursor    = regexp.MustCompile(`^[a-z0-9-]+$`)
)

// pageLimit checks the limit of a list's request, and fills in the default.
func pageLimit(limit int) (int, error) {
	if limit < 0 || limit > query.FeedOrdersMax {
		return 0, apierror.Invalid("limit", "it must be 1 to %d", query.FeedOrdersMax)
	}
	return cmp.Or(limit, limitDefault), nil
}

func formatNumberCursor(number uint32) string { return fmt.Sprintf("%010d", number) }

// parseNumberCursor is the inverse of formatNumberCursor. It returns 0 for the empty cursor.
func parseNumberCursor(cursor string) (uint32, error) {
	if cursor == "" {
		return 0, nil
	}
	number, err := strconv.ParseUint(cursor, 10, 32)
	if err != nil || number == 0 || !numberCursor.MatchString(cursor) {
		return 0, errCursor
	}
	return uint32(number), nil
}

// readLimit returns how many items after the cursor pageOf needs to see, for the limit of a request.
func readLimit(limit int) uint32 {
	limit, _ = pageLimit(limit) // pageOf refuses a wrong one
	return uint32(limit) + 1
}

// pageOf returns the items that come after a cursor, up to the limit. cursorOf returns an item's cursor. Cursors must
// rise from item to item, so that the list can go on when the item of a cursor has been removed. A cursor that
// does not match form is refused, because an empty page would look like the end of the list.
func pageOf[T any](all iter.Seq2[T, error], cursor string, limit int, form *regexp.Regexp, cursorOf func(T) string) (
	items []T, paging organizer.Paging, err error) {
	if limit, err = pageLimit(limit); err != nil {
		return nil, paging, err
	}
	if cursor != "" && !form.MatchString(cursor) {
		return nil, paging, errCursor
	}
	items = []T{}
	for item, err := range all {
		if err != nil {
			return nil, paging, err
		}
		paging.HasMore = len(items) == limit
		if paging.HasMore {
			break
		}
		if at := cursorOf(item); at > cursor {
			items = append(items, item)
			paging.NextCursor = at
		}
	}
	return items, paging, nil
}

// listOf returns the result of a call as a sequence for pageOf.
func listOf[T any](items []T, err error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		if err != nil {
			yield(*new(T), err)
			return
		}
		for _, item := range items {
			if !yield(item, nil) {
				return
			}
		}
	}
}
