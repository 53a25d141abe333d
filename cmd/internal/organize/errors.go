package organize

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/requestid"
)

// inTypedTerms makes the message of an operation's error name the command and the flag that were typed. The error
// itself names the operation's own command, which may be only one step of this one, and a field of the API.
func (c *command) inTypedTerms(err error) error {
	name := strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ")
	switch failure := err.(type) { // an error that wraps one of these has a message of its own
	case *organizer.Error:
		parts := slices.DeleteFunc([]string{name, c.flagFor(failure.Field), failure.Message}, isEmpty)
		return &rewordedError{message: strings.Join(parts, ": ") + requestid.Suffix(failure.RequestID), cause: err}
	case *holdfast.Error:
		typed := *failure
		typed.Field = c.flagFor(failure.Field)
		if slices.ContainsFunc(organizer.All(), func(row *organizer.Row) bool { return row.Command == failure.Op }) {
			typed.Op = name
		}
		return &rewordedError{message: typed.Error(), cause: err}
	}
	return err
}

func isEmpty(text string) bool { return text == "" }

// flagFor returns the flag that sets a field of the API, or the field's name if there is none.
func (c *command) flagFor(apiName string) string {
	for _, f := range c.fields {
		if f.apiName == apiName && !f.hidden && c.Flags().Lookup(f.name) != nil {
			return "--" + f.name
		}
	}
	return apiName
}

// rewordedError has another message than its cause, which still decides the exit code and the fields of the JSON form.
type rewordedError struct {
	message string
	cause   error
}

func (e *rewordedError) Error() string { return e.message }

func (e *rewordedError) Unwrap() error { return e.cause }
