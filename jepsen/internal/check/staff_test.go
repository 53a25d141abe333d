package check

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

func TestStaff(t *testing.T) {
	const s = time.Second
	for what, c := range map[string]struct {
		request history.StaffRequest
		want    int
	}{
		"valid and accepted":            {history.StaffRequest{Call: 20 * s, Answer: history.AnswerOK}, 0},
		"valid and unavailable":         {history.StaffRequest{Call: 20 * s, Error: "unavailable"}, 0},
		"valid and refused":             {history.StaffRequest{Call: 20 * s, Answer: history.AnswerRefused}, 1},
		"removed and refused":           {history.StaffRequest{Call: 20 * s, RemovedAt: s, Answer: history.AnswerRefused}, 0},
		"removed and unavailable":       {history.StaffRequest{Call: 20 * s, RemovedAt: s, Error: "unavailable"}, 0},
		"removed and accepted":          {history.StaffRequest{Call: 20 * s, RemovedAt: s, Answer: history.AnswerOK}, 1},
		"removed just now and accepted": {history.StaffRequest{Call: 2 * s, RemovedAt: s, Answer: history.AnswerOK}, 0},
	} {
		found := Check(&history.History{StaffRequests: []history.StaffRequest{c.request}})
		if len(found) != c.want || c.want > 0 && found[0].Check != "staff" {
			t.Errorf("%s: got %v, want %d violations of the check staff", what, found, c.want)
		}
	}
}
