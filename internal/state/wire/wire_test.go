package wire_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/internal/state/frame"
	"github.com/holdfast-db/holdfast/internal/state/wire"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

type record struct {
	Count    uint16
	Amount   int64
	Flag     bool
	ID       [4]byte
	Name     string
	Names    []string
	Rates    [3]uint32
	Children []record
	Packed   []uint32
}

func (r *record) fields(c *wire.Codec) {
	wire.Uint(c, 1, &r.Count)
	wire.Int(c, 2, &r.Amount)
	c.Bool(3, &r.Flag)
	c.Fixed(4, r.ID[:])
	wire.Text(c, 5, &r.Name)
	wire.Texts(c, 6, &r.Names)
	wire.Array(c, 7, r.Rates[:], wire.Uint)
	wire.List(c, 8, &r.Children, (*record).fields)
	if c.Writing() {
		for _, item := range r.Packed {
			binary.LittleEndian.PutUint32(c.Pack(200, 4), item)
		}
	}
	for item := range c.Unpack(200, 4) {
		r.Packed = append(r.Packed, binary.LittleEndian.Uint32(item))
	}
}

func write(fields func(*wire.Codec)) []byte {
	var b bytes.Buffer
	c := wire.NewWriter(&b)
	fields(c)
	if n, err := c.Finish(); err != nil || n != int64(b.Len()) {
		panic(err)
	}
	return b.Bytes()
}

func read(b []byte, fields func(*wire.Codec)) error {
	c := wire.NewReader(bytes.NewReader(b))
	fields(c)
	_, err := c.Finish()
	return err
}

// randomRecord draws texts and packed lists that are empty, short, or longer than a frame.
func randomRecord(t *rapid.T, depth int) record {
	size := rapid.SampledFrom([]int{0, 0, 1, 127, 128, 4095, 4096, 70_000})
	r := record{
		Count:  rapid.Uint16().Draw(t, "count"),
		Amount: rapid.Int64().Draw(t, "amount"),
		Flag:   rapid.Bool().Draw(t, "flag"),
		ID:     [4]byte{3: rapid.Byte().Draw(t, "id")},
		Name:   strings.Repeat("é", size.Draw(t, "name")),
		Rates:  [3]uint32{1: rapid.Uint32().Draw(t, "rate")},
	}
	for range rapid.IntRange(0, 2).Draw(t, "names") {
		r.Names = append(r.Names, rapid.StringN(0, 2, -1).Draw(t, "text"))
	}
	for i := range size.Draw(t, "packed") {
		r.Packed = append(r.Packed, uint32(i))
	}
	for range rapid.IntRange(0, depth).Draw(t, "children") {
		r.Children = append(r.Children, randomRecord(t, depth-1))
	}
	return r
}

func TestRecordsAreReadAsWritten(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		want := randomRecord(t, 2)
		written := write(want.fields)
		var got record
		if err := read(written, got.fields); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("the record differs: %v", err)
		}
		if !frame.IsComplete(written) || frame.IsComplete(written[:len(written)-1]) {
			t.Fatal("only the whole stream is complete")
		}
	})
}

func TestARecordCanGainAField(t *testing.T) {
	old := record{Count: 3, Children: []record{{}, {Name: "b"}}}
	var grown record
	var added uint32
	grownFields := func(c *wire.Codec) {
		grown.fields(c)
		wire.Uint(c, 201, &added)
	}
	if err := read(write(old.fields), grownFields); err != nil || !reflect.DeepEqual(grown, old) || added != 0 {
		t.Fatalf("got %+v and %d, %v; want %+v and 0", grown, added, err, old)
	}
	if !bytes.Equal(write(grownFields), write(old.fields)) {
		t.Error("a new field that is zero changes the bytes")
	}

	added = 1
	err := read(write(grownFields), new(record).fields)
	if err == nil || !strings.Contains(err.Error(), "the field 201 is unknown") {
		t.Errorf("an older reader must refuse a field that it would lose, got %v", err)
	}
}

func TestMalformedFieldsAreRefused(t *testing.T) {
	large := uint64(math.MaxUint16 + 1)
	text := "abcde"
	for says, fields := range map[string]func(*wire.Codec){
		"is too large":         func(c *wire.Codec) { wire.Uint(c, 1, &large) },
		"has the wire type":    func(c *wire.Codec) { wire.Text(c, 2, &text) },
		"at most 4 fit":        func(c *wire.Codec) { wire.Text(c, 4, &text) },
		"3 bytes instead of 4": func(c *wire.Codec) { c.Fixed(4, []byte("abc")) },
		"ends within an item":  func(c *wire.Codec) { wire.Text(c, 200, &text) },
		"or out of order": func(c *wire.Codec) {
			wire.Text(c, 5, &text)
			wire.Uint(c, 3, &large)
		},
	} {
		err := read(write(func(c *wire.Codec) { c.Element(8, func() { fields(c) }) }), new(record).fields)
		invalid, ok := errors.AsType[*wire.Error](err)
		if !ok || !strings.Contains(err.Error(), says) || !reflect.DeepEqual(invalid.Path, []wire.Number{8}) {
			t.Errorf("got %v, want an error in field 8 that says %q", err, says)
		}
	}
}

func TestABoundedListRefusesMoreThanFits(t *testing.T) {
	list := make([]record, 3)
	written := write(func(c *wire.Codec) { wire.List(c, 1, &list, (*record).fields) })
	for size, fits := range map[int]bool{2: false, 3: true, 4: true} {
		count := 0
		err := read(written, func(c *wire.Codec) { count = wire.Bounded(c, 1, make([]record, size), 0, (*record).fields) })
		if (err == nil) != fits || fits && count != 3 {
			t.Errorf("into an array of %d: %d elements, %v", size, count, err)
		}
	}
}

func TestANumberCanBeWidenedToWords(t *testing.T) {
	narrow := uint64(5)
	var wide [3]uint64
	wideFields := func(c *wire.Codec) { c.Words(1, wide[:]) }
	written := write(func(c *wire.Codec) { wire.Uint(c, 1, &narrow) })
	if err := read(written, wideFields); err != nil || wide != [3]uint64{5} || !bytes.Equal(write(wideFields), written) {
		t.Fatalf("got %v, %v, or other bytes", wide, err)
	}
	wide = [3]uint64{0, 0, 7}
	written = write(wideFields)
	wide = [3]uint64{}
	if err := read(written, wideFields); err != nil || wide != [3]uint64{0, 0, 7} {
		t.Fatalf("got %v, %v", wide, err)
	}
	if err := read(written, func(c *wire.Codec) { c.Words(1, wide[:2]) }); err == nil {
		t.Error("a word that does not fit is dropped")
	}
}
