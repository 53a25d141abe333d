package sequential

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

type RegisterInput struct {
	Write bool
	Value string // the value to write; empty for a deletion
}

type RegisterOutput struct {
	Unknown bool
	Value   string // value that was read
}

// RegisterModel models a register: a single value that can be read and written. It is initially empty.
func RegisterModel() porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{""} },
		Step: func(state, input, output any) []any {
			in := input.(RegisterInput)
			out := output.(RegisterOutput)
			switch {
			case in.Write && out.Unknown:
				return []any{state, in.Value}
			case in.Write:
				return []any{in.Value}
			case out.Value == state:
				return []any{state}
			}
			return nil
		},
		DescribeOperation: func(input, output any) string {
			in := input.(RegisterInput)
			out := output.(RegisterOutput)
			if in.Write {
				return fmt.Sprintf("write %q", in.Value)
			}
			return fmt.Sprintf("read → %q", out.Value)
		},
	}
	return m.ToModel()
}
