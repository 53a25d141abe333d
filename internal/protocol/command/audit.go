package command

import (
	"bytes"
	"cmp"
	"reflect"
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
)

// The audit log records the commands whose declaration has the flag audited. It shows each field that is not zero, under its
// name in snake case. A field's tag can change that:
//
//	audit:"name"    shows it under another name
//	audit:"-"       does not show it
//	audit:"secret"  does not even store it: bytes become 0xFF, and a list of other things becomes empty

// Audited reports whether a command belongs in the audit log, which records the changes made by organizers and
// operators.
func Audited(cmd []byte) bool {
	row := &table[KindOf(cmd)]
	if row.flags&audited == 0 {
		return SaleKindOf(cmd).ByStaff()
	}
	if _, ok := row.zero.(partlyAudited); ok {
		c, err := Decode(cmd)
		return err == nil && !c.(partlyAudited).skipsAudit()
	}
	return true
}

// partlyAudited is a command whose contents decide whether the audit log records it.
type partlyAudited interface{ skipsAudit() bool }

// WithoutSecrets returns a copy of a valid, encoded command in which every byte of a secret field is 0xFF.
func WithoutSecrets(cmd []byte) []byte {
	if KindOf(cmd).IsClaim() { // claims have no secrets, and a sale by invoice is too frequent for reflection
		return bytes.Clone(cmd)
	}
	return withoutSecretFields(cmd)
}

// withoutSecretFields is a function of its own because its loop moves cmd to the heap, also if the loop does not run.
func withoutSecretFields(cmd []byte) []byte {
	for field := range reflect.TypeOf(table[KindOf(cmd)].zero).Elem().Fields() {
		if field.Tag.Get("audit") != "secret" {
			continue
		}
		c, err := Decode(cmd)
		invariant.Require(err == nil, "a command of the audit log is invalid: %v", err)
		secret := reflect.ValueOf(c).Elem().FieldByIndex(field.Index)
		if field.Type.Elem().Kind() == reflect.Uint8 {
			copy(secret.Bytes(), bytes.Repeat([]byte{0xFF}, secret.Len()))
		} else {
			secret.SetZero()
		}
		cmd = Encode(c)
	}
	return bytes.Clone(cmd)
}

// AuditValues returns the fields of c that the audit log shows, by name. The fields of a user or of a code's terms
// count as fields of c. A command can have a method of this name to choose the values itself.
func AuditValues(c Command) map[string]any {
	if c, ok := c.(interface{ AuditValues() map[string]any }); ok {
		return c.AuditValues()
	}
	values := map[string]any{}
	addAuditValues(values, reflect.ValueOf(c).Elem())
	return values
}

func addAuditValues(values map[string]any, of reflect.Value) {
	for field, value := range of.Fields() {
		name := cmp.Or(field.Tag.Get("audit"), strings.ToLower(wordStart.ReplaceAllString(field.Name, "${1}_$2")))
		if name == "-" || name == "secret" || value.IsZero() {
			continue
		}
		switch v := value.Interface().(type) {
		case Header:
		case holdfast.Money, eventspec.Spec:
			values[name] = v
		default:
			if value.Kind() == reflect.Struct {
				addAuditValues(values, value)
			} else {
				values[name] = v
			}
		}
	}
}

var wordStart = regexp.MustCompile(`([a-z])([A-Z])`)
