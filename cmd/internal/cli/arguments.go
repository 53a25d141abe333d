package cli

import (
	"bufio"
	"crypto/rand"
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/operation"
)

// MasterKeysEnv names the environment variable that supplies the default for --master-keys-file.
const MasterKeysEnv = "HOLDFAST_MASTER_KEYS_FILE"

// ReadLine reads one line of input. Commands read personal data, such as an email address, this way, because arguments
// are visible in the process list.
func ReadLine(in io.Reader) (string, error) {
	line, err := bufio.NewReader(io.LimitReader(in, 1<<10)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	return strings.TrimSpace(line), nil
}

// ParseEventRef parses an event's name, or its id in the form evt_7, in any letter case.
func ParseEventRef(text string) holdfast.EventRef { return operation.ParseEventRef(text) }

// ParseSeats converts command-line arguments to seat indexes. See Layout.FindSeats for the forms.
func ParseSeats(cmd *cobra.Command, e *view.Event, texts []string) (seats []holdfast.SeatIndex, err error) {
	if seats, err = e.Layout.FindSeats(texts...); err != nil {
		return nil, console.Usage(cmd, "seat %v", err)
	}
	return seats, nil
}

// ParseBuyer parses a buyer id of the form buyer_<32 hex digits>. Any other text is hashed to an id, and an empty text
// yields a random id.
func ParseBuyer(text string) (id holdfast.BuyerID) {
	if text == "" {
		_, _ = rand.Read(id[:]) // crypto/rand never fails
		return id
	}
	if id, err := holdfast.ParseBuyerID(text); err == nil {
		return id
	}
	return holdfast.BuyerOf(text)
}

// AddCommandIDFlag adds the --command-id flag to c. With it, a user can safely retry a command that got no answer: the
// cluster executes each id only once.
func AddCommandIDFlag(c *cobra.Command, to *string) {
	c.Flags().StringVar(to, "command-id", "", "repeat the command with this id after an unknown outcome")
}

func ParseCommandID(cmd *cobra.Command, text string) (id holdfast.CommandID, err error) {
	if text != "" {
		if id, err = holdfast.ParseCommandID(text); err != nil {
			return id, console.Usage(cmd, "--command-id: %v", err)
		}
	}
	return id, nil
}
