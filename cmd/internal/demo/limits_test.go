package demo

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// Each command also has a mistake that is found later, so that none starts a sale.
func TestLimitsOfFlags(t *testing.T) {
	for _, c := range []struct {
		command          func(*console.Console) *cobra.Command
		flag             string
		limit            int
		mistake, refusal string
	}{
		{Command, "--events", companyEventsMax, "", "needs --company"},
		{MinuteCommand, "--buyers", minuteBuyersMax, "--wishes 101", "--wishes must"},
		{MinuteCommand, "--seats", minuteSeatsMax, "--wishes 101", "--wishes must"},
		{ServeCommand, "--visitors", serveVisitorsMax, "--cores 0", "--cores must"},
		{ServeCommand, "--buyers", serveVisitorsMax, "--scenario rush --cores 0", "--cores must"},
		{ServeCommand, "--seats", minuteSeatsMax, "--cores 0", "--cores must"},
	} {
		for n, want := range map[int]string{c.limit: c.refusal, c.limit + 1: c.flag + " must"} {
			cmd := c.command(&console.Console{})
			cmd.SetArgs(append(strings.Fields(c.mistake), c.flag, strconv.Itoa(n)))
			cmd.SetOut(io.Discard)
			cmd.SetErr(io.Discard)
			if err := cmd.ExecuteContext(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s %s %d: %v, want %q", cmd.Name(), c.flag, n, err, want)
			}
		}
	}
}

func TestTheScreenKeepsTheLastMessages(t *testing.T) {
	s := plainScreen(&console.Console{Err: io.Discard})
	for i := range messagesMax + 1 {
		s.log("message %d", i)
	}
	if len(s.messages) != messagesMax || !strings.HasSuffix(s.messages[0], "message 1") {
		t.Errorf("got %q, want all but the first", s.messages)
	}
}

func TestTheWaitForEmailsEndsAfterASilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var emails ticketEmails
		for _, seconds := range []time.Duration{29, 58, 89} {
			defer time.AfterFunc(seconds*time.Second, func() { emails.count.Add(1) }).Stop()
		}
		if got := emails.await(t.Context(), 3); got != 2 {
			t.Errorf("got %d emails, want the 2 that came within 30 s of the one before", got)
		}
	})
}
