package organize

import (
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file draws any value of a response for people, under the names that it has in JSON.

// drawFields draws a line for each field of a struct, and below them a table for each list of structs.
func drawFields(w io.Writer, value reflect.Value) {
	for _, list := range drawLines(w, "", value) {
		_, _ = fmt.Fprintln(w)
		drawTable(w, allColumns(list.Type().Elem()), list)
	}
}

// drawLines returns the lists that need a table.
func drawLines(w io.Writer, prefix string, value reflect.Value) (lists []reflect.Value) {
	for _, column := range allColumns(value.Type()) {
		name := prefix + strings.ReplaceAll(column.name, "_", "-")
		field := reflect.Indirect(value.FieldByIndex(column.index))
		switch {
		case field.IsValid() && hasColumns(field.Type()):
			lists = append(lists, drawLines(w, name+"-", field)...)
		case field.Kind() == reflect.Slice && hasColumns(field.Type().Elem()) && field.Len() > 0:
			lists = append(lists, field)
		default:
			console.Row(w, name, cell(field))
		}
	}
	return lists
}

// hasColumns reports whether a type is a struct that has no text of its own, as a time, an amount and a seat have.
func hasColumns(of reflect.Type) bool {
	return of.Kind() == reflect.Struct && !of.Implements(reflect.TypeFor[fmt.Stringer]())
}

// cell returns a value as one line of text.
func cell(value reflect.Value) string {
	for value.Kind() == reflect.Pointer || value.Kind() == reflect.Interface {
		value = value.Elem()
	}
	if !value.IsValid() {
		return ""
	}
	switch v := value.Interface().(type) {
	case time.Time:
		return formatTime(v)
	case holdfast.Money:
		return console.Money(v)
	case bool:
		return console.YesNo(v)
	case []string:
		return strings.Join(v, " ")
	case []organizer.TicketSeat:
		return console.SeatList(v)
	case []organizer.Seat:
		return console.SeatList(v)
	case []byte:
		return strconv.Quote(string(v))
	case fmt.Stringer:
		return v.String()
	case string:
		if strings.ContainsAny(v, "\n\t") {
			return strconv.Quote(v)
		}
	}

	var parts []string
	switch value.Kind() {
	case reflect.Struct:
		for _, column := range allColumns(value.Type()) {
			if field := value.FieldByIndex(column.index); !field.IsZero() {
				parts = append(parts, strings.ReplaceAll(column.name, "_", "-")+" "+cell(field))
			}
		}
		return strings.Join(parts, ", ")
	case reflect.Slice, reflect.Array:
		for _, item := range value.Seq2() {
			parts = append(parts, cell(item))
		}
		return strings.Join(parts, "; ")
	case reflect.Map:
		for key, item := range value.Seq2() {
			parts = append(parts, cell(key)+" "+cell(item))
		}
		slices.Sort(parts)
		return strings.Join(parts, ", ")
	}
	return fmt.Sprint(value.Interface())
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
