package company

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
)

// This file has the arena: the one show of a company that is as large as Size.ArenaSeats says.

// Limits of Size.ArenaSeats.
const (
	ArenaSeatsMin = 300
	ArenaSeatsMax = 100_000
)

// Besides its blocks, the arena has these two sections. No order of the company has tickets for them.
const (
	ArenaStanding = "Standing"
	ArenaGallery  = "Gallery" // with the rows 1 to 10, of ArenaGalleryRowSeats each

	ArenaGalleryRowSeats = 30
)

// seatsPerArenaOrder leaves about half of the seats available.
const seatsPerArenaOrder = 5

// Arena is a show of Theatre with two dates, a few days from now. The first is half sold, and
// a quarter of its guests are inside. The second has no orders.
type Arena struct {
	Name   string
	Dates  [2]*Event
	Blocks []Block
	File   string // its event file, which is complete with Files
	Files  map[string][]byte
}

// Block is a section of the arena. Its rows and their seats are numbered from 1.
type Block struct {
	Name, Tier string
	RowSeats   []int
}

// randomBlocks returns blocks of irregular shapes that have this many seats together.
func randomBlocks(random *rand.Rand, seats int) (blocks []Block) {
	for seats > 0 {
		block := Block{Name: fmt.Sprint("Block ", len(blocks)+1), Tier: []string{"Lower", "Upper", "Upper"}[len(blocks)%3]}
		width := 10 + random.IntN(16)
		for rows := 6 + random.IntN(12); rows > 0 && seats > 0; rows-- {
			width += random.IntN(2)
			block.RowSeats = append(block.RowSeats, min(width, seats))
			seats -= width
		}
		blocks = append(blocks, block)
	}
	return blocks
}

// Sections returns the key "sections" of an event file or a seating plan in the arena. Its tiers are Lower, Upper,
// ArenaGallery and ArenaStanding.
func (a *Arena) Sections() string {
	var text strings.Builder
	text.WriteString("sections:\n")
	for _, block := range a.Blocks {
		fmt.Fprintf(&text, "  - name: %s\n    tier: %s\n    rows:\n", block.Name, block.Tier)
		for i, seats := range block.RowSeats {
			fmt.Fprintf(&text, "      - {row: \"%d\", seats: 1-%d}\n", i+1, seats)
		}
	}
	fmt.Fprintf(&text, "  - {name: %s, tier: %[1]s, rows: [{rows: 1-10, seats: 1-%d}]}\n", ArenaGallery, ArenaGalleryRowSeats)
	fmt.Fprintf(&text, "  - {name: %s, tier: %[1]s, capacity: 2000}\n", ArenaStanding)
	return text.String()
}

// planArena plans Company.Arena.
func (b *builder) planArena() {
	s := b.newShow(b.Organizations[0], "Arena Nights", b.day(4, 19, 30), b.day(5, 19, 30))
	a := &Arena{Name: s.name, Dates: [2]*Event(s.dates), Blocks: randomBlocks(s.random, b.ArenaSeats)}
	a.File = b.describe(s) + `resale: {enabled: true}
price_types: [{name: Adult}, {name: Child}]
allocations: [{name: press}]
tiers:
  - {name: Lower, price: 64, prices: {Child: 32}}
  - {name: Upper, price: 41, prices: {Child: 22}}
  - {name: Gallery, price: 25, prices: {Child: 12}}
  - {name: Standing, price: 25, prices: {Child: 12}}
` + a.Sections()
	a.Files = s.file.Files
	b.Arena = a
	b.announce(s, -30, a.File)

	// Each block is sold by itself, so that they sell at the same time and the seed still decides the seats.
	var all []*Order
	for i, block := range a.Blocks {
		part := &show{organization: s.organization, dates: s.dates, seated: math.MaxInt, section: block.Name,
			onlySeats: true}
		part.random = rand.New(rand.NewPCG(s.random.Uint64(), uint64(i)))
		seats := 0
		for _, count := range block.RowSeats {
			seats += count
		}
		orders := randomOrders(part.random, seats/seatsPerArenaOrder)
		for n, o := range orders {
			// A buyer has one hold at a time, so no two blocks share one.
			o.Buyer.Email = email.MustParse(strings.Replace(o.Buyer.Email.String(), "@", fmt.Sprintf(".b%d@", i+1), 1))
			if n%8 == 7 {
				o.Fate = InvoiceOpen
			}
		}
		b.planSales(part, a.Dates[0], orders, -29, -21, -13, -6, -2)
		all = append(all, orders...)
	}
	a.Dates[0].Orders = all
	b.plan(b.Now, s, func(ctx context.Context) error { return b.admit(ctx, a.Dates[0], 25) })
}
