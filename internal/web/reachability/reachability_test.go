package reachability

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

func TestAFrontendGivesWayOnlyToOneThatSellsAllItDoesAndMore(t *testing.T) {
	own := &api.Reachability{Leaderless: []uint32{1, 2}}
	for other, want := range map[*api.Reachability]bool{
		{}: true, {Leaderless: []uint32{2}}: true,
		own: false, {Leaderless: []uint32{3}}: false, {AgeMs: 2000}: false,
	} {
		if sellsMore(other, own) != want {
			t.Errorf("%v: want %v", other, want)
		}
	}
}

func TestOnlyAReadyFrontendShowsThatTheSiteSells(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		want   bool
	}{{200, ReadyText, true}, {200, "We will be back soon", false}, {503, ReadyText, false}} {
		site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.RequestURI == "/readyz" {
				w.WriteHeader(c.status)
				io.WriteString(w, c.body)
			}
		}))
		if got := AskSite(site.URL + "/")(t.Context()); got != c.want {
			t.Errorf("%+v; got %v, want %v", c, got, c.want)
		}
		site.Close()
		if AskSite(site.URL)(t.Context()) {
			t.Error("a site that is down sells")
		}
	}
}

func TestTheNetworkIsBlamedOnlyForWhatNodesCannotSee(t *testing.T) {
	one := []*api.Member{{Name: "n1"}}
	for view, want := range map[*conn.View]bool{
		{Answering: one, Silent: one}: false, {Answering: one, Tunnelled: one}: true, {Silent: one}: true,
	} {
		if err := networkFault(*view); (err != nil) != want {
			t.Errorf("%+v: %v, want an error: %v", view, err, want)
		}
	}
}
