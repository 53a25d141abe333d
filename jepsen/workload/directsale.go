package workload

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/frontend/visitor"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// directSale is a workload in which visitors hold and release seats over HTTP, for an event without a waiting room.
var directSale = Workload{
	Name: "direct-sale", NeedsShop: true,
	Start: func(ctx context.Context, e *Env) (Job, error) {
		l, err := open(ctx, e, "direct-sale", command.EventSpec{Rules: command.Rules{HoldTTLMs: uint32(holdTTL / time.Millisecond), SkipCoolDown: true},
			Sections: []command.Section{{Name: "floor", Rows: rows(10)}}})
		if err != nil {
			return nil, err
		}
		j := &directSaleLoad{eventLoad: l, http: &http.Client{Transport: e.Shop.Transport}}
		if j.http.Transport == nil {
			// Disable keep-alives so that visitors never share a connection, just as separate browsers would not.
			j.http.Transport = &http.Transport{DisableKeepAlives: true}
		}
		l.startClients(directVisitors, j.visit)
		return j, nil
	},
}

// directVisitors is the number of concurrent visitors in the directSale workload.
const directVisitors = 4

type directSaleLoad struct {
	*eventLoad
	http *http.Client

	mu    sync.Mutex // guards the fields below
	holds []history.WebHold
}

// visit simulates one visitor, who holds a seat and releases it.
func (j *directSaleLoad) visit(w *loadClient) {
	w.buyers++
	v := j.newVisitor(j.http, int(w.buyers), fmt.Sprintf("10.%d.%d.%d", 100+w.number, w.buyers>>8&0xFF, w.buyers&0xFF))
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	one := history.WebHold{Call: w.now()}
	h, err := v.Hold(ctx, visitor.NewKey(), visitor.SeatSelection{Best: &visitor.Best{Count: 1}})
	if one.Return = w.now(); err != nil {
		one.Error = err.Error()
	}
	j.mu.Lock()
	j.holds = append(j.holds, one)
	j.mu.Unlock()
	if err == nil {
		_ = v.Release(ctx, h.ID) // if this fails, the hold expires
	}
	w.pause(50 * time.Millisecond)
}

func (j *directSaleLoad) Finish(ctx context.Context) (*history.History, error) {
	defer j.http.CloseIdleConnections()
	h, err := j.eventLoad.Finish(ctx)
	h.WebHolds = j.holds
	return h, err
}
