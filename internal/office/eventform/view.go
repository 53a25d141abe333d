package eventform

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file describes a form for its template.

// Layout says how a card shows the entries of its list.
type Layout string

// The layouts. Without one, each entry is a block of fields.
const (
	Table     Layout = "table" // a line for each entry, and a column for each field that is not folded
	DateTable Layout = "dates" // the same, with the state of each date
)

// Card is a group of inputs, or a list of rows.
type Card struct {
	Title, Intro string
	Foldable     bool
	IsCollapsed  bool   // shown like a foldable card, but in its place
	IsOpen       bool   // a foldable card has an entry, an error or a value that is not saved
	Summary      string // what a foldable card has, for while it is closed
	Button       string // text of its own button, if it has one
	List, Add    string // the list's name, and the text of the button that adds a row; empty without a list
	Rows         []Row  // one, if there is no list
	IsFixed      bool   // rows can be neither added nor removed
	Layout       Layout

	Columns []Column // of a Table
	// ColumnList and AddColumn are List and Add of the card whose rows are columns of this one.
	ColumnList, AddColumn string
	IsColumnList          bool // this is such a card, so the page needs it only if it has rows
}

// Column is the heading of a Table's column.
type Column struct{ Label, Control, Unit, Hint string }

// Span returns the number of all columns of a Table, with that of its buttons.
func (c Card) Span() int { return len(c.Columns) + 1 }

// Row is the inputs of one entry of a list.
type Row struct {
	ID     string // the value of the hidden input that has the list's name
	Anchor string // its HTML id
	Title  string
	Remove string // name of the box that removes it
	Gone   bool   // that box is ticked
	Error  string
	Inputs []Input
	Cells  []*Input // in a Table, the input in each column, or nil
	Note   string   // about the entry as a whole
	// Summary says what is set in the folded inputs. They start open if one has a mistake.
	Summary   string
	HasFolded bool
	IsOpen    bool
	Grid      *Grid  // nil unless some inputs are in one
	IsChanged bool   // an input differs from what is stored
	Name      string // of a stored date

	order string // by which a table is sorted
}

// Input is one control.
type Input struct {
	Anchor, Name, Label  string
	Control              string // such as text, select or tick; see controls
	Value, Example, Hint string
	Before, After        string // units
	Width                int    // in twelfths
	Options              []Option
	Error                string
	Focus, Folded        bool
	InGrid               bool
	Distance             *Distance // only for the control saletime

	cell   cell
	column string
}

// Mistake is one line of the summary above a form. Anchor and Label are empty if it belongs to no input.
type Mistake struct{ Anchor, Label, Text string }

func anchor(name string) string {
	sum := hashdomain.FormAnchor.Sum([]byte(name))
	return fmt.Sprintf("f%x", sum[:6])
}

// Cards returns what the page shows: the common settings, and then the foldable ones.
func (f *Form) Cards() []Card {
	var common, foldable []Card
	groups := f.groups()
	for _, g := range groups {
		card := f.card(g, slices.ContainsFunc(groups, func(other group) bool {
			return other.columnList != nil && other.columnList.list == g.list
		}))
		if card.Foldable {
			foldable = append(foldable, card)
		} else if !card.IsFixed || len(card.Rows) > 0 {
			common = append(common, card)
		}
	}
	return append(common, foldable...)
}

func (f *Form) card(g group, isColumnList bool) Card {
	card := Card{Title: f.l.Text(g.title), Intro: f.l.Text(g.intro), Foldable: g.folded, Button: f.l.Text(g.button),
		List: g.list, Add: f.l.Text(g.add), Layout: g.layout, IsFixed: g.only != nil, IsColumnList: isColumnList}
	if g.columnList != nil {
		card.ColumnList = g.columnList.list
		card.AddColumn = f.l.Text(g.columnList.add)
	}
	for _, r := range f.rowsOf(g) {
		if card.IsFixed && len(r.fields) == 0 {
			continue
		}
		out := f.describeRow(r)
		if g.describe != nil {
			g.describe(f, &out, r)
		}
		hasError := slices.ContainsFunc(out.Inputs, func(in Input) bool { return in.Error != "" })
		isEdited := hasError || out.Error != "" || out.IsChanged || out.Gone || g.list != "" && r.entry == nil
		if isColumnList { // the other card shows that it is in use
			card.Summary = strings.TrimPrefix(card.Summary+", "+out.Title, ", ")
		}
		card.IsOpen = card.IsOpen || isEdited || g.list != "" && !isColumnList
		card.Rows = append(card.Rows, out)
	}
	slices.SortStableFunc(card.Rows, func(a, b Row) int { return strings.Compare(a.order, b.order) })
	if g.list == "" {
		card.Summary = summaryOf(card.Rows[0].Inputs, card.Title)
	}
	if g.isScope { // it stays first, but a long run must not push the step's own settings off the screen
		card.IsCollapsed = true
		card.Summary = f.scopeInWords()
	}
	if g.layout == Table {
		f.tabulate(&card, g)
	}
	return card
}

func (f *Form) describeRow(r row) Row {
	out := Row{
		ID:     r.id,
		Anchor: anchor(r.name),
		Remove: r.name + removeKey,
		Gone:   f.typed[r.name+removeKey] != "",
		Title:  cmp.Or(f.typed[r.prefix+"name"], f.l.Text("number {number}", "number", strconv.Itoa(r.number))),
		Error:  f.errors[r.name],
	}
	var folded []Input
	for i, x := range r.fields {
		in := f.input(r.prefix+x.key, x)
		in.Focus = i == 0 && r.name != "" && r.name == f.focus
		if x.explain != nil && r.entry != nil {
			in.Hint = cmp.Or(x.explain(f, r.entry), in.Hint)
		}
		out.Inputs = append(out.Inputs, in)
		out.IsChanged = out.IsChanged || f.typed[in.Name] != f.saved[in.Name]
		if in.Folded {
			folded = append(folded, in)
			out.IsOpen = out.IsOpen || in.Error != ""
		}
	}
	out.HasFolded = len(folded) > 0
	out.Summary = summaryOf(folded, "")
	out.Grid = gridOf(out.Inputs)
	return out
}

// summaryOf returns one line with the inputs that have a value. It does not repeat a heading as a label.
func summaryOf(inputs []Input, heading string) string {
	var parts []string
	for _, in := range inputs {
		if in.Value == "" {
			continue
		}
		var chosen []string
		for _, option := range in.Options {
			if option.Chosen {
				chosen = append(chosen, option.Text)
			}
		}
		value := strings.TrimSpace(cmp.Or(strings.Join(chosen, ", "), in.Value) + " " + in.After)
		switch {
		case in.Control == controls[tick]:
			parts = append(parts, in.Label)
		case in.Label == heading:
			parts = append(parts, value)
		default:
			parts = append(parts, in.Label+": "+value)
		}
	}
	return strings.Join(parts, " · ")
}

// tabulate gives a card a column for each field that one of its rows has, and puts the inputs into them. A hint moves to its
// column, so that the page has it once.
func (f *Form) tabulate(card *Card, g group) {
	done := map[string]bool{}
	for _, x := range f.fieldsOf(g) {
		heading := f.input("", x)
		isInColumn := func(in Input) bool { return in.column == heading.column }
		isUsed := slices.ContainsFunc(card.Rows, func(r Row) bool { return slices.ContainsFunc(r.Inputs, isInColumn) })
		if x.folded || done[heading.column] || !isUsed {
			continue
		}
		done[heading.column] = true
		card.Columns = append(card.Columns, Column{heading.Label, heading.Control, heading.After, heading.Hint})
		for i, r := range card.Rows {
			var cell *Input
			if at := slices.IndexFunc(r.Inputs, isInColumn); at >= 0 {
				cell = &r.Inputs[at]
				cell.Hint = ""
			}
			card.Rows[i].Cells = append(r.Cells, cell)
		}
	}
}

// DateTable returns the card with that layout, or nil.
func (f *Form) DateTable() *Card {
	cards := f.Cards()
	if at := slices.IndexFunc(cards, func(card Card) bool { return card.Layout == DateTable }); at >= 0 {
		return &cards[at]
	}
	return nil
}

func (f *Form) input(name string, x field) Input {
	in := Input{
		Anchor:  anchor(name),
		Name:    name,
		Label:   f.l.Text(x.label, x.names...),
		Control: cmp.Or(controls[x.kind], "text"),
		Value:   f.shown(x, f.typed[name]),
		Example: f.shown(x, f.l.Text(x.example)),
		Hint:    f.l.Text(x.hint),
		Folded:  x.folded,
		Width:   cmp.Or(x.width, 4),
		Error:   f.errors[name],
		InGrid:  x.cell != cell{},
		cell:    x.cell,
		column:  cmp.Or(x.column, x.key),
	}
	switch x.kind {
	case price:
		in.After = strings.ToUpper(cmp.Or(f.typed["currency"], f.stored.text("currency")))
	case percent:
		in.After = "%"
	case minutes:
		in.After = f.l.Text("min")
	case hours:
		in.After = f.l.Text("hours")
	case dateTime:
		if isDayOnly(in.Value) {
			in.Control = dayAndTimeControl
		}
	case saleTime:
		in.Value, in.Distance = distanceOf(in.Value, f.l)
	case address:
		in.Before = "/e/"
	}
	if x.options == nil {
		return in
	}
	in.Options = slices.Clone(x.options(f))
	for value := range strings.SplitSeq(in.Value, "\n") {
		if i := slices.IndexFunc(in.Options, func(o Option) bool { return o.Value == value }); i >= 0 {
			in.Options[i].Chosen = true
		} else if value != "" && x.kind != tiles {
			in.Options = append(in.Options, Option{Value: value, Text: value, Chosen: true})
		}
	}
	return in
}

// Mistakes returns all mistakes, in the order of the form.
func (f *Form) Mistakes() (all []Mistake) {
	for _, message := range f.general {
		all = append(all, Mistake{Text: message})
	}
	for _, card := range f.Cards() {
		for _, r := range card.Rows {
			prefix := ""
			if card.List != "" && !card.IsFixed {
				prefix = card.Title + " › " + r.Title
			}
			if r.Error != "" {
				all = append(all, Mistake{r.Anchor, prefix, r.Error})
			}
			for _, in := range r.Inputs {
				if in.Error != "" {
					all = append(all, Mistake{in.Anchor, strings.TrimPrefix(prefix+" › "+in.Label, " › "), in.Error})
				}
			}
		}
	}
	return all
}
