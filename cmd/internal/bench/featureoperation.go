package bench

import (
	"reflect"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/organize"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// This file turns one description of an organizers' operation into its features: the API, the Go client and the command.

// A recipe says how to call a row of package organizer.
type recipe struct {
	row     *organizer.Row
	variant string                  // tells several descriptions of a row apart
	request func(*stage) any        // prepares a call, and returns a pointer to its request
	finish  func(s *stage, in any)  // waits for a job that the call has started; may be nil
	check   func(s *stage, out any) // may be nil
	// command returns the standard input and the words of a command that is written by hand. With nil, they come from the row.
	command    func(s *stage, in any) (input string, words []string)
	flags      []string // are added to the command
	hasCommand bool
}

// op describes an operation by the function that prepares a call.
func op[In, Out any](o organizer.Operation[In, Out], request func(*stage) In) *recipe {
	return &recipe{row: o.Row, hasCommand: true, request: func(s *stage) any { return new(request(s)) }}
}

// at describes an operation whose request needs only the event that a function returns, and the arena's order.
func at(event func(*stage) string, row *organizer.Row) *recipe {
	return &recipe{row: row, hasCommand: true, request: func(s *stage) any {
		request := reflect.New(row.Request)
		for _, p := range row.Parameters() {
			switch field := request.Elem().FieldByIndex(p.Field.Index); {
			case p.In == "path" && p.Name == "event":
				field.SetString(event(s))
			case p.In == "path" && p.Name == "order":
				field.SetString(s.order.Order)
			}
		}
		return request.Interface()
	}}
}

// allAt is at for several rows.
func allAt(event func(*stage) string, rows ...*organizer.Row) (all []*recipe) {
	for _, row := range rows {
		all = append(all, at(event, row))
	}
	return all
}

func (o *recipe) named(variant string) *recipe {
	o.variant = variant
	return o
}

// withoutCommand is for a row that its command calls only as a step, or not at all.
func (o *recipe) withoutCommand() *recipe {
	o.hasCommand = false
	return o
}

func (o *recipe) withFlags(flags ...string) *recipe {
	o.flags = flags
	return o
}

func (o *recipe) typed(command func(s *stage, in any) (input string, words []string)) *recipe {
	o.command = command
	return o
}

// typedAs is typed for a command that needs nothing of the request.
func (o *recipe) typedAs(words func(*stage) []string) *recipe {
	return o.typed(func(s *stage, _ any) (string, []string) { return "", words(s) })
}

func (o *recipe) finishedBy(finish func(s *stage, in any)) *recipe {
	o.finish = finish
	return o
}

func (o *recipe) checkedBy(check func(s *stage, out any)) *recipe {
	o.check = check
	return o
}

func featuresOf(operations []*recipe) (all []feature) {
	for _, o := range operations {
		name := o.row.Name
		if o.variant != "" {
			name += "/" + o.variant
		}
		all = append(all, feature{name, []string{viaAPI, viaGo}, o.prepareCall})
		if o.hasCommand {
			all = append(all, feature{name, []string{viaCLI}, o.prepareCommand})
		}
	}
	return all
}

func (o *recipe) prepareCall(s *stage) func() {
	in := o.request(s)
	return func() {
		out := reflect.New(o.row.Response).Interface()
		s.do(o.row, in, out)
		if o.check != nil && s.err == nil {
			o.check(s, out)
		}
		if o.finish != nil {
			o.finish(s, in)
		}
	}
}

func (o *recipe) prepareCommand(s *stage) func() {
	in := o.request(s)
	s.savedBytes = 0
	var input string
	var words []string
	if o.command != nil {
		input, words = o.command(s, in)
	} else {
		var err error
		words, err = organize.CommandLine(o.row, in, company.Theatre, s.saveFile)
		s.fail(err)
	}
	return func() {
		s.bytes.Add(s.savedBytes + int64(len(input)))
		s.run(input, slices.Concat(words, o.flags))
		if o.finish != nil {
			o.finish(s, in)
		}
	}
}
