package eventfile

import (
	"cmp"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file reads and writes the event file's extras (add-ons such as parking) and checkout questions.

type extraFile struct {
	Name     string `yaml:"name"`
	Price    string `yaml:"price"`
	Stock    uint32 `yaml:"stock"`
	PerOrder uint8  `yaml:"per_order,omitempty"`
}

const extrasPerOrderDefault = 4

type questionFile struct {
	Name     string   `yaml:"name"`
	Label    string   `yaml:"label"`
	Type     string   `yaml:"type,omitempty"`
	Per      string   `yaml:"per,omitempty"`
	Required bool     `yaml:"required,omitempty"`
	Choices  []string `yaml:"choices,omitempty"`
	URL      string   `yaml:"url,omitempty"`
}

func (f *reader) readExtras(in []extraFile) {
	for i, x := range in {
		field := fmt.Sprintf("extras[%d]", i)
		f.fileFields[fmt.Sprintf("tiers[%d]", len(f.spec.Tiers))] = field
		f.fileFields[fmt.Sprintf("sections[%d]", len(f.spec.Sections))] = field
		f.spec.AddExtra(x.Name, f.price(x.Price, field+".price"), x.Stock, cmp.Or(x.PerOrder, extrasPerOrderDefault))
	}
}

func formatExtras(s *eventspec.Spec) (out []extraFile) {
	for _, i := range s.Extras() {
		t := s.Tiers[s.Sections[i].Tier.Index()]
		out = append(out, extraFile{Name: t.Name, Price: formatMinor(t.PriceMinor, s.Currency),
			Stock: s.Sections[i].Capacity, PerOrder: t.PerOrderMax})
	}
	return out
}

func (f *reader) readQuestions(in []questionFile) {
	kinds := map[string]eventspec.QuestionKind{"choice": eventspec.AskChoice, "consent": eventspec.AskConsent}
	for _, q := range in {
		f.spec.Questions = append(f.spec.Questions, eventspec.Question{Name: q.Name, Label: q.Label, Kind: kinds[q.Type],
			PerTicket: q.Per == "ticket", Required: q.Required, Choices: q.Choices, URL: q.URL})
	}
}

func formatQuestions(s *eventspec.Spec) (out []questionFile) {
	for _, q := range s.Questions {
		one := questionFile{Name: q.Name, Label: q.Label, Type: q.Kind.String(), Required: q.Required, Choices: q.Choices, URL: q.URL}
		if q.PerTicket {
			one.Per = "ticket"
		}
		out = append(out, one)
	}
	return out
}
