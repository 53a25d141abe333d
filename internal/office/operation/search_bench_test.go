package operation

import (
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

var searchOrderCount = flag.Int("search-orders", 500_000, "orders in the larger part of BenchmarkSearch")

const ordersPerSeasonDate = 2_500

// season sells dates to buyers whose names are as unevenly spread as real ones.
type season struct {
	cluster *testcluster.Cluster
	client  *client.Client
	vault   *person.Vault
	random  *rand.Rand
	orders  int
}

// syllableName returns another name for each number.
func syllableName(n uint64) string {
	syllables := strings.Fields("mar ti ko ler son be an ri ha wen do vic sch lu na gor el fi pa us berg ja mo zek ou ste li cha dr in")
	name := ""
	for n += uint64(len(syllables)); n > 0; n /= uint64(len(syllables)) {
		name += syllables[n%uint64(len(syllables))]
	}
	return name
}

func (s *season) sellDate(b *testing.B) {
	event := s.cluster.LoadEvent(eventspec.Spec{Name: fmt.Sprint("game-", s.orders), Organization: "acme", Currency: "eur",
		Tiers:        []eventspec.Tier{{Name: "all", PriceMinor: 20_00}},
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_acme", AllowInvoices: true},
		Sections:     []eventspec.Section{{Name: "Stand", Tier: eventspec.TierOf(0), Rows: rowsOfFifty(ordersPerSeasonDate / 50)}}})
	firstNames := rand.NewZipf(s.random, 1.1, 10, 3_000)
	surnames := rand.NewZipf(s.random, 1.01, 20, 200_000)
	buyers := make([]person.Person, ordersPerSeasonDate)
	for i := range buyers {
		first := syllableName(firstNames.Uint64() + 400)
		last := syllableName(surnames.Uint64())
		if s.orders+i == 7 {
			first = "Jürgen"
			last = "Großmann"
		}
		buyers[i] = person.Person{Name: first + " " + last, Email: email.MustParse(fmt.Sprintf("%s%d@example.org", syllableName(uint64(i)), s.orders+i))}
	}
	const atOnce = 250
	err := parallel.Each(atOnce, func(first int) (err error) {
		for i := first; i < len(buyers) && err == nil; i += atOnce {
			err = s.sell(b, event, i, buyers[i])
		}
		return err
	})
	if err != nil {
		b.Fatal(err)
	}
	s.orders += len(buyers)
}

func rowsOfFifty(count int) (rows []eventspec.Row) {
	for i := range count {
		rows = append(rows, eventspec.Row{Label: fmt.Sprint(i + 1), First: 1, Seats: 50})
	}
	return rows
}

func (s *season) sell(b *testing.B, event holdfast.EventRef, seat int, p person.Person) error {
	buyer := holdfast.BuyerID{15: 1}
	binary.BigEndian.PutUint64(buyer[:], uint64(s.orders+seat))
	h, err := s.client.Hold(b.Context(), client.HoldRequest{Event: event, Buyer: buyer,
		Selections: []client.Selection{client.SeatIndexes{holdfast.SeatIndex(seat)}}})
	if err != nil {
		return err
	}
	blob, err := s.vault.Encrypt(b.Context(), event.ID, h.ID, p)
	if err != nil {
		return err
	}
	if err := person.StoreOf(s.client).PutPerson(b.Context(), event, h.ID, blob); err != nil {
		return err
	}
	_, err = s.client.Sell(b.Context(), client.SellRequest{Event: event, Hold: h.ID, SaleKind: holdfast.SoldForCash, Amount: h.Total(),
		EmailHash: s.vault.EmailHash("acme", p.Email)})
	return err
}

func heapBytes() float64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}

// BenchmarkSearch measures whole searches for a page of 20, on one node in memory, among 5,000 orders and among -search-orders. It also
// logs the time and the memory that filling the index takes.
func BenchmarkSearch(b *testing.B) {
	s := &season{cluster: testcluster.New(b, testcluster.Config{}), random: rand.New(rand.NewPCG(1, 2))}
	s.client = s.cluster.Client(client.WithTimeout(time.Minute))
	s.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(s.client))
	for _, orders := range []int{5_000, *searchOrderCount} {
		for s.orders < orders {
			s.sellDate(b)
		}
		before := heapBytes()
		began := time.Now()
		service := New(Config{DataClient: s.client, Vault: s.vault})
		find := func(text string) organizer.FoundOrders {
			return must(organizer.FindOrders.Call(b.Context(), service.AsOperator("acme"), organizer.FindRequest{Query: text, Limit: 20}))
		}
		found := find("großmann")
		for found.HasMore {
			found = find("großmann")
		}
		b.Logf("the index of %d orders takes %v, and %.0f bytes for each", orders, time.Since(began), (heapBytes()-before)/float64(orders))
		for _, search := range []struct {
			name, text string
			foundMin   int
		}{
			{"name", "jurgen grossmann", 1},
			{"misspelt", "grosman", 1},
			{"unknown", "xylander", 0},
			{"common", syllableName(0), 20},
			{"code", found.Items[0].Code, 1},
			{"invoice", "E1-000009", 1},
		} {
			b.Run(fmt.Sprint(search.name, "/", orders), func(b *testing.B) {
				for b.Loop() {
					if got := len(find(search.text).Items); got < search.foundMin {
						b.Fatalf("%q finds %d orders", search.text, got)
					}
				}
			})
		}
		service.Close()
	}
}
