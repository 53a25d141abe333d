package eventspec_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

// BenchmarkArena measures what a restart and "event apply" spend on the description of the example arena.
func BenchmarkArena(b *testing.B) {
	parse := func() eventspec.Spec {
		file, err := eventfile.ParseIn(eventexample.Files, "event.yaml", eventexample.Arena)
		if err != nil {
			b.Fatal(err)
		}
		return file.Spec
	}
	s := parse()
	encoded := s.Append(nil)
	b.Run("parse", func(b *testing.B) {
		for b.Loop() {
			parse()
		}
	})
	b.Run("encode", func(b *testing.B) {
		for b.Loop() {
			s.Append(nil)
		}
		b.ReportMetric(float64(len(encoded)), "bytes")
	})
	b.Run("decode", func(b *testing.B) {
		for b.Loop() {
			if _, err := eventspec.Decode(encoded); err != nil {
				b.Fatal(err)
			}
		}
	})
}
