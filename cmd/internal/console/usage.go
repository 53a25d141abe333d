package console

import (
	"fmt"

	"github.com/spf13/cobra"
)

// UsageError reports wrong flags or arguments.
type UsageError struct {
	Command string
	Message string
}

func (e *UsageError) Error() string { return e.Message }

// Usage returns a UsageError with a formatted message.
func Usage(cmd *cobra.Command, format string, args ...any) error {
	return &UsageError{Command: cmd.CommandPath(), Message: fmt.Sprintf(format, args...)}
}

// CheckFailed is returned by a command such as "cluster health" when it finds a problem. The command has already
// printed the details.
type CheckFailed struct{ Message string }

func (e *CheckFailed) Error() string { return e.Message }
