package holdfast

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
)

// This file has the text form of ids, which JSON, logs and the command line use. Each id marshals as its String.

// ParseEventID is the inverse of EventID.String.
func ParseEventID(s string) (EventID, error) {
	digits, ok := strings.CutPrefix(s, "evt_")
	n, err := strconv.ParseUint(digits, 10, 32)
	if !ok || err != nil || EventID(n).String() != s {
		return 0, &Error{
			Kind:    Invalid,
			Op:      "parse event id",
			Message: fmt.Sprintf("%q is not an event id like evt_7", s),
		}
	}
	return EventID(n), nil
}

// ParseHoldID is the inverse of HoldID.String.
func ParseHoldID(s string) (HoldID, error) {
	return parseHexID[HoldID]("hold_", "hold", s)
}

// ParseOrderID is the inverse of OrderID.String.
func ParseOrderID(s string) (OrderID, error) {
	return parseHexID[OrderID]("ord_", "order", s)
}

// ParseBuyerID is the inverse of BuyerID.String.
func ParseBuyerID(s string) (BuyerID, error) { return parseHexID[BuyerID]("buyer_", "buyer", s) }

// ParseCommandID is the inverse of CommandID.String.
func ParseCommandID(s string) (CommandID, error) { return parseHexID[CommandID]("cmd_", "command", s) }

// ParseEffectID is the inverse of EffectID.String.
func ParseEffectID(s string) (EffectID, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(s, "eff_"), 10, 64)
	if err != nil || EffectID(n).String() != s {
		return 0, &Error{
			Kind:    Invalid,
			Op:      "parse effect id",
			Message: strconv.Quote(s) + " is not an effect id like eff_7",
		}
	}
	return EffectID(n), nil
}

// parseHexID parses a 16-byte id: the prefix and 32 hex digits, in any letter case.
func parseHexID[T ~[16]byte](prefix, noun, s string) (T, error) {
	var id [16]byte
	if digits, ok := strings.CutPrefix(strings.ToLower(s), prefix); ok && len(digits) == hex.EncodedLen(len(id)) {
		if _, err := hex.Decode(id[:], []byte(digits)); err == nil {
			return T(id), nil
		}
	}
	article := "a"
	if strings.ContainsAny(noun[:1], "aeiou") {
		article = "an"
	}
	return T{}, &Error{
		Kind: Invalid,
		Op:   "parse " + noun + " id",
		Message: fmt.Sprintf("%q is not %s %s id like %s and %d hex digits",
			s, article, noun, prefix, hex.EncodedLen(len(id))),
	}
}

// MarshalText returns the id as String does.
func (id EventID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what ParseEventID accepts.
func (id *EventID) UnmarshalText(text []byte) error { return unmarshalID(id, text, ParseEventID) }

// MarshalText returns the id as String does.
func (id HoldID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what ParseHoldID accepts.
func (id *HoldID) UnmarshalText(text []byte) error { return unmarshalID(id, text, ParseHoldID) }

// MarshalText returns the id as String does.
func (id OrderID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what ParseOrderID accepts.
func (id *OrderID) UnmarshalText(text []byte) error { return unmarshalID(id, text, ParseOrderID) }

// MarshalText returns the id as String does.
func (id BuyerID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what ParseBuyerID accepts.
func (id *BuyerID) UnmarshalText(text []byte) error { return unmarshalID(id, text, ParseBuyerID) }

// MarshalText returns the id as String does.
func (id CommandID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what ParseCommandID accepts.
func (id *CommandID) UnmarshalText(text []byte) error { return unmarshalID(id, text, ParseCommandID) }

// MarshalText returns the id as String does.
func (id EffectID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what ParseEffectID accepts.
func (id *EffectID) UnmarshalText(text []byte) error { return unmarshalID(id, text, ParseEffectID) }

func unmarshalID[T any](id *T, text []byte, parse func(string) (T, error)) error {
	parsed, err := parse(string(text))
	if err == nil {
		*id = parsed
	}
	return err
}
