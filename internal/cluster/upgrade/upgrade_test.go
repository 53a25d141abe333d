package upgrade

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/golden"
)

// constants returns the values of all constants of the Go package in dir, grouped by type name.
func constants(t *testing.T, name, dir string) map[string][]string {
	fset := token.NewFileSet()
	files := []*ast.File(nil)
	paths, _ := filepath.Glob(filepath.Join(dir, "*.go"))
	for _, path := range paths {
		f, err := parser.ParseFile(fset, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(path, "_test.go") {
			files = append(files, f)
		}
	}
	// Ignore type errors from unresolved imports: the enumeration constants do not depend on them.
	pkg, _ := (&types.Config{Error: func(error) {}}).Check(name, fset, files, nil)
	values := map[string][]string{}
	for _, name := range pkg.Scope().Names() {
		if c, ok := pkg.Scope().Lookup(name).(*types.Const); ok {
			values[c.Type().String()] = append(values[c.Type().String()], c.Val().String())
		}
	}
	for _, list := range values {
		slices.SortFunc(list, func(a, b string) int { return 2*(len(a)-len(b)) + strings.Compare(a, b) })
	}
	return values
}

// today returns the schema of this build's commands: the fields of each struct and the values of each enumeration.
func today(t *testing.T) map[string][]string {
	values := constants(t, "holdfast", "../../../fsm/holdfast")
	members := map[string][]string{}
	maps.Copy(values, constants(t, "command", "../../protocol/command"))
	maps.Copy(values, constants(t, "eventspec", "../../../fsm/eventspec"))
	var visit func(reflect.Type)
	visit = func(typ reflect.Type) {
		name := typ.String()
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array:
			visit(typ.Elem())
		case reflect.Struct:
			members[name] = nil
			for f := range typ.Fields() {
				key, _, _ := strings.Cut(f.Tag.Get("cbor"), ",")
				members[name] = append(members[name], strings.TrimRight(f.Name+":"+key, ":-"))
				visit(f.Type)
			}
		case reflect.Uint8:
			if typ.PkgPath() != "" && !strings.HasSuffix(name, "Index") {
				members[name] = values[name]
			}
		}
	}
	var kinds []string
	for _, kind := range command.Kinds() {
		visit(reflect.TypeOf(kind.New()))
		kinds = append(kinds, fmt.Sprint(uint8(kind), ":", kind, map[bool]string{true: ",long"}[kind.MayBeLong()]))
	}
	members["command.Kind"] = kinds
	return members
}

// The list of the newest cluster version, which is not released yet, must describe this build: -rewrite writes it.
func TestNewestCommandListDescribesThisBuild(t *testing.T) {
	now := today(t)
	text := ""
	for _, name := range slices.Sorted(maps.Keys(now)) {
		text += strings.Join(append([]string{name}, now[name]...), " ") + "\n"
	}
	golden.Compare(t, commandListPath(Latest), text)
}

// Every kind, field and value of an older version must still exist, with its name and number. A renamed one would count
// as new, and commands that use it would be refused during an upgrade. A renumbered one would be misread.
func TestCommandsOfOlderVersionsStillExist(t *testing.T) {
	now := today(t)
	for version := uint8(Oldest); version < Latest; version++ {
		for line := range strings.Lines(commandList(version)) {
			words := strings.Fields(line)
			for _, member := range words[1:] {
				if !slices.Contains(now[words[0]], member) {
					t.Errorf("%s has no %s any more, which cluster version %d has", words[0], member, version)
				}
			}
		}
	}
}

func TestPlainNumbersAreNoNewValues(t *testing.T) {
	scan := &command.Scan{Scan: holdfast.ScanID{1}, Door: "North", Ticket: holdfast.TicketRef{Order: 1, Number: 2}}
	if _, withheld, err := Withhold(Oldest, command.Append(nil, scan)); err != nil || len(withheld) > 0 {
		t.Errorf("a scan is withheld: %v, %v", withheld, err)
	}
}

func TestNewKindsFieldsAndValuesAreWithheld(t *testing.T) {
	defer func(s *schema) { olderSchemas[Oldest] = s }(olderSchemas[Oldest])
	olderSchemas[Oldest] = parseSchema(commandList(Oldest) + `
command.Kind 1 4 81
command.Release Header Buyer Hold
command.CancelPayment Header Hold:2
command.SelectionKind ` + fmt.Sprint(uint8(command.SelectSeats)))
	seats := command.SeatSelection{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{7}}
	var batch, want, results, wantResults []byte
	for _, c := range []struct {
		cmd   command.Command
		known bool
	}{
		{&command.Release{}, true},
		{&command.Release{CoolDown: true}, false},
		{&command.Extend{}, false},
		{&command.CancelPayment{Hold: holdfast.HoldID{1}}, true},
		{&command.CancelPayment{Buyer: holdfast.BuyerID{1}}, false},
		{&command.Hold{Selections: []command.SeatSelection{seats, {Kind: command.SelectGeneral, Count: 1}}}, false},
		{&command.Hold{Selections: []command.SeatSelection{seats}}, true},
	} {
		r := &command.Result{Outcome: holdfast.OK, Version: uint32(len(batch))}
		batch = command.Append(batch, c.cmd)
		results = r.Append(results)
		if !c.known {
			c.cmd = &command.HashState{}
			r = &command.Result{Outcome: holdfast.UpgradePending}
		}
		want = command.Append(want, c.cmd)
		wantResults = r.Append(wantResults)
	}
	got, withheld, err := Withhold(Oldest, batch)
	if err != nil || !bytes.Equal(got, want) {
		t.Fatalf("withheld %v: %x, %v, want %x", withheld, got, err, want)
	}
	if got, err = MarkUpgradePending(results, withheld); err != nil || !bytes.Equal(got, wantResults) {
		t.Errorf("results %x, %v, want %x", got, err, wantResults)
	}
}
