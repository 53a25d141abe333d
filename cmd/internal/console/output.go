// Package console prints command output as tables or JSON. It also defines the errors for invalid usage and failed
// checks.
package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Conventions for JSON output: field names are in snake_case, money is amount_minor plus currency, durations are
// integer fields ending in _ms, ids include their prefix, and states are strings.

// Console is where a command prints its answer (Out) and its progress and errors (Err).
type Console struct {
	Out, Err io.Writer
	Format   string // FormatTable, FormatJSON or FormatYAML
}

// EndpointsEnv is the environment variable with the default of --endpoints.
const EndpointsEnv = "HOLDFAST_ENDPOINTS"

// Output formats.
const (
	FormatTable = "table"
	FormatJSON  = "json"
	FormatYAML  = "yaml" // event files; only for commands with the annotation SupportsYAML
)

// SupportsYAML is the key of a cobra annotation that marks a command as supporting YAML output.
const SupportsYAML = "holdfast/yaml"

// SupportsSheets is the key of a cobra annotation that marks a command as supporting CSV and XLSX output.
const SupportsSheets = "holdfast/sheet"

func (c *Console) CheckFormat(cmd *cobra.Command) error {
	switch {
	case c.Format == FormatTable, c.Format == FormatJSON, c.Format == FormatYAML && cmd.Annotations[SupportsYAML] != "":
		return nil
	case (c.Format == "csv" || c.Format == "xlsx") && cmd.Annotations[SupportsSheets] != "":
		return nil
	}
	given := c.Format
	c.Format = FormatTable
	if cmd.Annotations[SupportsSheets] != "" {
		return Usage(cmd, "--output is table, csv, xlsx or json, not %q", given)
	}
	return Usage(cmd, "--output is table or json, not %q", given)
}

// Answer is the result of a command. It is printed either as JSON or by its Table method.
type Answer interface {
	Table(w io.Writer)
}

// Print prints an answer in the chosen format.
func (c *Console) Print(v Answer) error {
	if c.Format == FormatJSON {
		return PrintJSON(c.Out, v)
	}
	// One write, so that a program that follows the output never reads half an answer. tabwriter makes one for each cell.
	var text bytes.Buffer
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	v.Table(w)
	if err := w.Flush(); err != nil {
		return err
	}
	_, err := text.WriteTo(c.Out)
	return err
}

// PrintCheck prints the answer of a command that checks something. Unless ok is true, it then returns a CheckFailed
// with the formatted message.
func (c *Console) PrintCheck(v Answer, ok bool, format string, args ...any) error {
	if err := c.Print(v); err != nil || ok {
		return err
	}
	return &CheckFailed{Message: fmt.Sprintf(format, args...)}
}

// Progress prints a progress message to stderr, so that stdout contains only the command's result.
func (c *Console) Progress(format string, args ...any) {
	fmt.Fprintf(c.Err, format+"\n", args...)
}

func PrintJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// PrintLine prints v as a single line of JSON, for commands that stream their results.
func PrintLine(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

// Row writes one row of a table.
func Row(w io.Writer, cells ...any) {
	for i, c := range cells {
		if i > 0 {
			fmt.Fprint(w, "\t")
		}
		fmt.Fprint(w, c)
	}
	fmt.Fprintln(w)
}

func YesNo(v bool) string {
	if v {
		return "yes"
	}
	return "no"
}

// Money formats an amount: 49.00 EUR.
func Money(m holdfast.Money) string {
	return m.Decimal() + " " + strings.ToUpper(string(m.Currency))
}

// Minor formats an amount given in minor units, such as cents. For example, 4900 becomes "49.00 EUR".
func Minor(amount int64, c holdfast.Currency) string {
	return Money(holdfast.Money{AmountMinor: amount, Currency: c})
}

// SeatList joins the names of the seats with semicolons.
func SeatList[Seat fmt.Stringer](seats []Seat) string {
	labels := make([]string, len(seats))
	for i, s := range seats {
		labels[i] = s.String()
	}
	return strings.Join(labels, "; ")
}

// TimeLayout is RFC 3339 in UTC with milliseconds.
const TimeLayout = "2006-01-02T15:04:05.000Z"
