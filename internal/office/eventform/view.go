package eventform

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file describes a form for its template.

// Card is a group of inputs, or a list of rows.
type Card struct {
	Title, Intro string
	Foldable     bool
	InUse        bool   // it has an entry, a value or an error, so a foldable card starts open
	Button       string // text of its own button, if it has one
	List, Add    string // the list's name, and the text of the button that adds a row; empty without a list
	Rows         []Row  // one, if there is no list
	IsTable      bool
	IsFixed      bool // rows can be neither added nor removed
}

// Row is the inputs of one entry of a list.
type Row struct {
	ID     string // the value of the hidden input that has the list's name
	Anchor string // its HTML id
	Title  string
	Remove string // name of the box that removes it
	Gone   bool   // that box is ticked
	Error  string
	Inputs []Input
	// Summary says what is set in the folded inputs. They start open if one has a mistake, or the row is new.
	Summary   string
	HasFolded bool
	IsOpen    bool
	Grid      *Grid // nil unless some inputs are in one
	// Name and IsChanged are for a row of a table. Name is empty if it is not stored.
	Name      string
	IsChanged bool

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

	cell cell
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
	for _, g := range f.groups() {
		card := Card{Title: g.title, Intro: g.intro, Foldable: g.folded, Button: g.button, List: g.list, Add: g.add,
			IsTable: g.isTable, IsFixed: g.only != nil}
		for _, r := range f.rowsOf(g) {
			if card.IsFixed && len(r.fields) == 0 {
				continue
			}
			out := Row{
				ID:     r.id,
				Anchor: anchor(r.name),
				Remove: r.name + removeKey,
				Gone:   f.typed[r.name+removeKey] != "",
				Title:  cmp.Or(f.typed[r.prefix+"name"], fmt.Sprint("number ", r.number)),
				Error:  f.errors[r.name],
			}
			for j, x := range r.fields {
				in := f.input(r.prefix+x.key, x)
				in.Focus = j == 0 && r.name != "" && r.name == f.focus
				out.add(in)
				if g.list != "" || in.Error != "" || in.Value != "" {
					card.InUse = true
				}
			}
			out.IsOpen = out.IsOpen || r.entry == nil
			out.Grid = gridOf(out.Inputs)
			if g.isTable {
				f.describeDate(&out, r)
			}
			card.Rows = append(card.Rows, out)
		}
		slices.SortStableFunc(card.Rows, func(a, b Row) int { return strings.Compare(a.order, b.order) })
		if card.Foldable {
			foldable = append(foldable, card)
		} else if !card.IsFixed || len(card.Rows) > 0 {
			common = append(common, card)
		}
	}
	return append(common, foldable...)
}

// Table returns the card that is a table, or nil.
func (f *Form) Table() *Card {
	cards := f.Cards()
	if at := slices.IndexFunc(cards, func(card Card) bool { return card.IsTable }); at >= 0 {
		return &cards[at]
	}
	return nil
}

func (r *Row) add(in Input) {
	r.Inputs = append(r.Inputs, in)
	if !in.Folded {
		return
	}
	r.HasFolded = true
	r.IsOpen = r.IsOpen || in.Error != ""
	if in.Value != "" {
		r.Summary = strings.TrimPrefix(r.Summary+" · "+strings.TrimSpace(in.Label+" "+in.Value+" "+in.After), " · ")
	}
}

func (f *Form) input(name string, x field) Input {
	in := Input{
		Anchor:  anchor(name),
		Name:    name,
		Label:   x.label,
		Control: cmp.Or(controls[x.kind], "text"),
		Value:   f.typed[name],
		Example: x.example,
		Hint:    x.hint,
		Folded:  x.folded,
		Width:   cmp.Or(x.width, 4),
		Error:   f.errors[name],
		InGrid:  x.cell != cell{},
		cell:    x.cell,
	}
	switch x.kind {
	case price:
		in.After = strings.ToUpper(cmp.Or(f.typed["currency"], f.stored.text("currency")))
	case percent:
		in.After = "%"
	case minutes:
		in.After = "min"
	case hours:
		in.After = "hours"
	case dateTime:
		if isDayOnly(in.Value) {
			in.Control = dayAndTimeControl
		}
	case saleTime:
		in.Value, in.Distance = distanceOf(in.Value)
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
