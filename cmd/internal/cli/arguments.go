package cli

import (
	"bufio"
	"errors"
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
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
