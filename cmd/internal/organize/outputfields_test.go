package organize

import (
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// fillSample gives every field a value, and every list and map one element. It leaves what is nested deeper than depth.
func fillSample(v reflect.Value, depth int) {
	if depth == 0 || !v.CanSet() {
		return
	}
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Date(2031, 3, 14, 20, 0, 0, 0, time.UTC)))
	case v.Type() == reflect.TypeFor[holdfast.Money]():
		v.Set(reflect.ValueOf(holdfast.Money{AmountMinor: 4000, Currency: "eur"}))
	case v.Kind() == reflect.String:
		v.SetString("text")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillSample(v.Elem(), depth)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillSample(v.Index(0), depth)
	case v.Kind() == reflect.Map:
		key := reflect.New(v.Type().Key()).Elem()
		item := reflect.New(v.Type().Elem()).Elem()
		fillSample(key, depth)
		fillSample(item, depth)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, item)
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			fillSample(field, depth-1)
		}
	}
}

func TestNoResponseIsPrintedAsGoValues(t *testing.T) {
	goNotation := regexp.MustCompile(`[{}]|\[\S|map\[|minor units|0x[0-9a-f]{6}|<nil>|%!|\+0000 UTC`)
	for _, row := range organizer.All() {
		if row.Response == reflect.TypeFor[organizer.File]() {
			continue
		}
		response := reflect.New(row.Response).Elem()
		fillSample(response, 6)
		var text strings.Builder
		answer{response: response.Interface(), columns: columnsOf(row)}.Table(&text)
		if found := goNotation.FindString(text.String()); found != "" {
			t.Errorf("holdfast %s prints %q:\n%s", row.Command, found, &text)
		}
	}
}

func TestNestedFieldsGetLinesAndListsGetTables(t *testing.T) {
	euros := holdfast.Money{AmountMinor: 4000, Currency: "eur"}
	type line struct {
		Code   string         `json:"code"`
		Amount holdfast.Money `json:"amount"`
	}
	response := struct {
		Orders  []line             `json:"orders"`
		Spent   []holdfast.Money   `json:"spent"`
		Consent *organizer.Consent `json:"consent"`
	}{[]line{{"A", euros}, {"B", euros}}, []holdfast.Money{euros}, &organizer.Consent{Wording: "News"}}
	var text strings.Builder
	answer{response: response}.Table(&text)
	for _, want := range []string{"spent\t40.00 EUR\n", "consent-wording\tNews\n", "consent-withdrawn-at\t\n",
		"\n\nCODE\tAMOUNT\nA\t40.00 EUR\nB\t40.00 EUR\n"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, &text)
		}
	}
}
