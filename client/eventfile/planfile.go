package eventfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// PlanBytesMax is the size limit of a seating plan file. It is large because plans imported from pretix, another
// ticketing system, take about 130 bytes per seat.
const PlanBytesMax = 32 << 20

// Plan is a seating plan stored in its own file, which several events can share through their venue.plan field.
type Plan struct {
	Name string
	Spec eventspec.Spec // only the sections, shapes and tier names are set
	// Pretix is set for a plan imported from the pretix ticketing system. It keeps the fields that holdfast does not
	// use, so that the plan can be exported again without loss.
	Pretix map[string]PretixFields
}

// PretixFields holds the fields of a seating plan imported from pretix that holdfast does not use. They are kept so
// that they can be exported again.
type PretixFields map[string]any

// MarshalYAML implements yaml.Marshaler. It writes each object on one line.
func (d PretixFields) MarshalYAML() (any, error) {
	var n yaml.Node
	err := n.Encode(map[string]any(d))
	n.Style = yaml.FlowStyle
	return &n, err
}

// planFile holds the top-level fields of a plan file. Empty fields are omitted, so that PlanWriter can write it in
// parts.
type planFile struct {
	// Name of the plan.
	Name string `yaml:"name,omitempty" example:"Stadttheater"`
	// List of the parts of the venue.
	Sections []Section `yaml:"sections,omitempty" jsonschema:"required"`
	// List of areas that are no seats.
	Shapes []Shape `yaml:"shapes,omitempty"`
	// Names of the price categories.
	Tiers []string `yaml:"tiers,omitempty,flow" jsonschema:"required" example:"[Stalls, Balcony]"`
	// What only pretix uses. `holdfast venue export` writes it back.
	Pretix map[string]PretixFields `yaml:"pretix,omitempty"`
}

const planSchemaURL = schemaURL + "#/$defs/planFile"

// ParsePlan parses a seating plan. The name is used only in error messages.
func ParsePlan(name string, text []byte) (*Plan, error) {
	f, in := readPlanFile(name, text, nil)
	if len(f.errs) > 0 {
		return nil, &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "seating plan",
			Message: "the plan was not read",
			Err:     f.errors(),
		}
	}
	return &Plan{Name: in.Name, Spec: f.spec, Pretix: in.Pretix}, nil
}

// readPlanFile parses the sections and shapes of a seating plan. If tiers is nil, it uses the tiers listed in the plan.
func readPlanFile(name string, text []byte, tiers []eventspec.Tier) (*reader, *planFile) {
	f := &reader{name: name, root: &yaml.Node{}, fileFields: map[string]string{}}
	in := &planFile{}
	doc, err := parseYAML(text)
	if err != nil || len(doc.Content) == 0 {
		f.addError("", "the file is empty or not valid YAML: %v", err)
		return f, in
	}
	f.root = doc.Content[0]
	f.checkSchema(planSchemaURL)
	if len(f.errs) > 0 {
		return f, in
	}
	if err := f.root.Decode(in); err != nil {
		f.addError("", "%v", err)
		return f, in
	}
	f.spec.Tiers = tiers
	if tiers == nil {
		for _, name := range in.Tiers {
			f.spec.Tiers = append(f.spec.Tiers, eventspec.Tier{Name: name})
		}
	}
	f.readSections(in.Sections)
	f.readShapes(in.Shapes)
	return f, in
}

// Format is the inverse of ParsePlan.
func (p *Plan) Format() ([]byte, error) {
	out := planFile{Name: p.Name, Sections: formatSections(&p.Spec), Shapes: formatShapes(p.Spec.Shapes), Pretix: p.Pretix}
	for _, t := range p.Spec.Tiers {
		out.Tiers = append(out.Tiers, t.Name)
	}
	var text bytes.Buffer
	err := NewPlanWriter(&text).encode(out)
	return text.Bytes(), err
}

// PlanWriter writes the file of a seating plan section by section, so that the whole plan never has to be in memory.
type PlanWriter struct {
	out       io.Writer
	spec      eventspec.Spec // collects the tiers seen so far
	started   bool
	surprises surprises
}

// NewPlanWriter returns a PlanWriter that writes to out.
func NewPlanWriter(out io.Writer) *PlanWriter { return &PlanWriter{out: out} }

// Tier returns the index of the named tier, adding the tier if it is new. It fails beyond eventspec.TiersMax tiers.
func (p *PlanWriter) Tier(name string) (holdfast.TierIndex, error) {
	at := slices.IndexFunc(p.spec.Tiers, func(t eventspec.Tier) bool { return t.Name == name })
	if at < 0 {
		if at = len(p.spec.Tiers); at == eventspec.TiersMax {
			return 0, fmt.Errorf("more than %d price categories", eventspec.TiersMax)
		}
		p.spec.Tiers = append(p.spec.Tiers, eventspec.Tier{Name: name})
	}
	return holdfast.TierIndex(at), nil
}

// WriteSection writes the next section.
func (p *PlanWriter) WriteSection(s eventspec.Section) error {
	p.surprises.checkSection(&s)
	p.spec.Sections = []eventspec.Section{s}
	out := planFile{Sections: formatSections(&p.spec)}
	if p.started {
		return p.encode(out.Sections)
	}
	p.started = true
	return p.encode(out)
}

// Close finishes the file by writing everything except the sections, which WriteSection has already written.
func (p *PlanWriter) Close(plan *Plan) error {
	if !p.started {
		return errors.New("the plan has no seats")
	}
	p.surprises.checkTiers(p.spec.Tiers)
	out := planFile{Name: plan.Name, Shapes: formatShapes(plan.Spec.Shapes), Pretix: plan.Pretix}
	for _, t := range p.spec.Tiers {
		out.Tiers = append(out.Tiers, t.Name)
	}
	return p.encode(out)
}

// Warn adds a sentence to the plan's surprises.
func (p *PlanWriter) Warn(format string, args ...any) { p.surprises.add(format, args...) }

// Surprises returns the warnings about the plan, which include those of the function Surprises. Call it after Close.
func (p *PlanWriter) Surprises() []string { return p.surprises.list() }

// encode appends v to the output as YAML. Lists are not indented, so that successive calls can extend the same list.
func (p *PlanWriter) encode(v any) error {
	enc := yaml.NewEncoder(p.out)
	enc.CompactSeqIndent()
	enc.SetIndent(2)
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("seating plan: %w", err)
	}
	return enc.Close()
}

// Arrange assigns positions to all seats that have none. Sections with rows are placed one behind the other.
func (p *Plan) Arrange() {
	const rowPitch = 10 * floorplan.RowPitch // in tenths, like the positions
	bottom := int32(0)
	for i := range p.Spec.Sections {
		for _, row := range p.Spec.Sections[i].Rows {
			for _, at := range row.Points {
				bottom = max(bottom, at.Y+2*rowPitch)
			}
		}
	}
	for i := range p.Spec.Sections {
		if rows := p.Spec.Sections[i].Rows; slices.ContainsFunc(rows, func(r eventspec.Row) bool {
			return len(r.Points) == 0
		}) {
			floorplan.Block{Y: float64(bottom) / 10}.Place(rows)
			bottom += int32(len(rows)+1) * rowPitch
		}
	}
}
