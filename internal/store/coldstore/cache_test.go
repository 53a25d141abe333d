package coldstore

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
)

func TestAReportLoadsEachShowOfASeasonOnce(t *testing.T) {
	cache := NewCache(32 << 20)
	loads := 0
	read := func(number byte, dates, bytes int) {
		if cache.find(Hash{number}) == nil {
			cache.add(&fsm.ColdShow{Hash: Hash{number}, Dates: dates, Bytes: bytes}, nil)
			loads++
		}
	}
	for evening := range byte(100) {
		read(201, 25, 500<<20)
		read(202, 200, 60<<20)
		read(203, 200, 60<<20)
		read(evening, 1, 1<<20)
	}
	if loads != 103 || len(cache.recent) > 20 {
		t.Errorf("%d loads of 103 shows, and %d are kept", loads, len(cache.recent))
	}

	cache.DropUnusedSince(time.Now().Add(-time.Hour))
	if len(cache.recent) == 0 {
		t.Error("shows that were just read are dropped")
	}
	cache.DropUnusedSince(time.Now().Add(time.Hour))
	if len(cache.recent) > 0 {
		t.Errorf("%d unused shows are kept", len(cache.recent))
	}
}
