package serve

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func TestSiteWithoutPaymentsAndEmailErasesAbandonedCheckouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := testcluster.New(t, testcluster.Config{})
		event := cluster.LoadEvent(eventspec.Spec{Name: "gala", Title: "Gala", Currency: "eur",
			Tiers: []eventspec.Tier{{Name: "stalls"}},
			Sections: []eventspec.Section{
				{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 10}}},
			}})
		c := cluster.Client()
		f := &frontendFlags{masterKeys: person.RandomMasterKeys(), emailMode: "none"}
		f.Name = "shop"
		f.provider.Name = paymentsNone
		f.Logger = slog.New(slog.DiscardHandler)
		cmd := &cobra.Command{}
		cmd.SetContext(t.Context())
		stop, err := f.openPayments(cmd, c)
		if err != nil {
			t.Fatal(err)
		}
		defer stop()
		hold := holdfast.HoldID(holdfast.CommandID{15: 1}.ForEvent(event.ID))
		key, err := f.Persons.NewKey(t.Context(), person.Record{Event: event.ID, Hold: hold})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(11 * time.Minute)
		if _, err := person.StoreOf(c).PersonKey(t.Context(), hold, key.Salt); !errors.Is(err, holdfast.ErrErased) {
			t.Errorf("the key of a hold that is gone: %v, want it erased", err)
		}
	})
}
