package organize

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/store/atomicfile"
)

// This file prints responses. -o json prints them as the HTTP API sends them. For people, the first of these applies: the
// columns that the row names, the screen of the response's type, a table of all fields of a list's items, and
// drawFields.

// screens has the functions that draw the responses that need more than a table.
var screens = map[reflect.Type]func(io.Writer, any){}

// screen sets the function that draws a type. It writes cells that end in tabs, which are then aligned.
func screen[T any](draw func(io.Writer, T)) {
	screens[reflect.TypeFor[T]()] = func(w io.Writer, v any) { draw(w, v.(T)) }
}

// print prints a struct in the format of --output.
func (c *command) print(response any) error { return c.printAs(nil, response) }

// printAs is like print for the response of a row, which may be nil.
func (c *command) printAs(row *organizer.Row, response any) error {
	switch v := response.(type) {
	case organizer.File:
		path, _ := c.Flags().GetString(fileFlag) // empty if there is no such flag
		if path != "" {
			return saveFile(path, v)
		}
		return v.Write(c.app.Out)
	case organizer.ExportedPlan:
		if c.app.Format != console.FormatJSON {
			_, err := io.WriteString(c.app.Out, v.File)
			return err
		}
	case organizer.ExportedEvent: // tabs in the file must stay
		if c.app.Format != console.FormatJSON {
			_, err := io.WriteString(c.app.Out, v.File)
			return err
		}
	case organizer.Order:
		if c.wantsSheet() {
			return c.printOrders(organizer.OrderExport{EventRef: organizer.EventRef{Event: v.Event}, Query: v.Order})
		}
	}
	return c.app.Print(answer{response: response, columns: columnsOf(row)})
}

// printCheck prints the response of a command that checks something, and then fails with the message unless ok is true.
func (c *command) printCheck(response any, ok bool, format string, args ...any) error {
	return c.app.PrintCheck(answer{response: response}, ok, format, args...)
}

// saveFile writes a download into a file that only its owner can read.
func saveFile(path string, file organizer.File) error {
	return readDownload(file, func(content io.Reader) error { return atomicfile.Write(path, 0o600, content) })
}

// readDownload calls read with the content of a download as it arrives. If the download breaks off, so does the reader.
func readDownload(file organizer.File, read func(io.Reader) error) error {
	reader, writer := io.Pipe()
	var writing sync.WaitGroup
	writing.Go(func() { writer.CloseWithError(file.Write(writer)) })
	defer writing.Wait()
	defer reader.Close()
	return read(reader)
}

// eachLine calls each for every object of a download that has one JSON object a line.
func eachLine[T any](file organizer.File, each func(T) error) error {
	return readDownload(file, func(content io.Reader) error {
		lines := json.NewDecoder(content)
		for {
			var item T
			err := lines.Decode(&item)
			if err == io.EOF { // an error that only wraps it means that the download broke off
				return nil
			}
			if err == nil {
				err = each(item)
			}
			if err != nil {
				return err
			}
		}
	})
}

// An answer is a response as a console.Answer.
type answer struct {
	response any
	columns  []column
}

func (a answer) MarshalJSON() ([]byte, error) {
	var text bytes.Buffer
	err := console.PrintLine(&text, a.response)
	return text.Bytes(), err
}

func (a answer) Table(w io.Writer) {
	value := reflect.ValueOf(a.response)
	items := itemsOf(value)
	switch draw := screens[value.Type()]; {
	case a.columns != nil && !items.IsValid():
		drawTable(w, a.columns, reflect.Append(reflect.Zero(reflect.SliceOf(value.Type())), value))
	case a.columns != nil:
		drawTable(w, a.columns, items)
	case draw != nil:
		draw(w, a.response)
	case items.IsValid():
		drawTable(w, allColumns(items.Type().Elem()), items)
	default:
		drawFields(w, value)
	}
}

// A column is a field of a response, or of its items.
type column struct {
	name  string
	index []int
}

// allColumns returns the fields that a type has in JSON. reflect.VisibleFields would leave out the field Event of an
// embedded Event.
func allColumns(of reflect.Type) (all []column) {
	for f := range of.Fields() {
		switch name := jsonName(f.Tag); {
		case name == "" && f.Anonymous && f.Type.Kind() == reflect.Struct:
			for _, inner := range allColumns(f.Type) {
				all = append(all, column{name: inner.name, index: slices.Concat(f.Index, inner.index)})
			}
		case name != "" && name != "-":
			all = append(all, column{name: name, index: f.Index})
		}
	}
	return all
}

// findColumn returns the field that has a JSON name. Its index is nil if there is none.
func findColumn(of reflect.Type, name string) column {
	for _, c := range allColumns(of) {
		if c.name == name {
			return c
		}
	}
	return column{}
}

// itemsOf returns the items of a response that is a list, and otherwise the zero Value.
func itemsOf(response reflect.Value) reflect.Value {
	if response.Kind() == reflect.Slice {
		return response
	}
	items := findColumn(response.Type(), "items")
	if items.index == nil {
		return reflect.Value{}
	}
	return response.FieldByIndex(items.index)
}

// columnsOf returns the columns that a row names. It panics if the response lacks one. row may be nil.
func columnsOf(row *organizer.Row) (columns []column) {
	if row == nil {
		return nil
	}
	line := row.Response
	if items := itemsOf(reflect.Zero(line)); items.IsValid() {
		line = items.Type().Elem()
	}
	for word := range strings.FieldsSeq(row.Columns) {
		path, heading, _ := strings.Cut(word, ":")
		var c column
		of := line
		for name := range strings.SplitSeq(path, ".") {
			found := findColumn(of, name)
			if found.index == nil {
				panic(fmt.Sprintf("organize: the response of %s has no field for the column %s", row.Name, path))
			}
			c = column{name: cmp.Or(heading, name), index: slices.Concat(c.index, found.index)}
			of = of.FieldByIndex(found.index).Type
		}
		columns = append(columns, c)
	}
	return columns
}

func drawTable(w io.Writer, columns []column, items reflect.Value) {
	cells := make([]any, len(columns))
	for i, c := range columns {
		cells[i] = strings.ToUpper(strings.ReplaceAll(c.name, "_", " "))
	}
	console.Row(w, cells...)
	for _, item := range items.Seq2() {
		for i, c := range columns {
			cells[i] = cell(item.FieldByIndex(c.index))
		}
		console.Row(w, cells...)
	}
}
