package join

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func TestOnlyUnusedTokensCountTowardsTheLimit(t *testing.T) {
	first := firstMachine(t)
	newToken(t, first, -time.Second, true)
	var last Token
	for range tokensMax {
		last = newToken(t, first, time.Hour, true)
	}
	_, err := NewToken(first, time.Now().Add(time.Hour), true)
	refused(t, err, holdfast.Invalid, "32 tokens are unused")
	must(t, Join(t.Context(), newDir(t), last, ""))
	newToken(t, first, time.Hour, true)
}

// joinedClient returns the client of a new machine that has one certificate.
func joinedClient(t *testing.T, first servedir.Dir) Client {
	dir := newDir(t)
	token := newToken(t, first, time.Hour, true)
	must(t, Join(t.Context(), dir, token, ""))
	return Client{Dir: dir, Address: token.Address, Self: load(t, dir.Identity(identity.Member)), NodeOnly: true}
}

func TestAMachineCannotRenewWithoutEnd(t *testing.T) {
	first := firstMachine(t)
	renew := func(c Client) error {
		member, err := ca.Installed(c.Dir.Identity(identity.Member))
		must(t, err)
		_, err = post(t.Context(), c.transport(), c.Address, "/renew",
			renewRequest{Due: map[identity.Role][]byte{identity.Member: member.Raw}})
		return err
	}
	c := joinedClient(t, first)
	for range certificatesMax - 1 {
		must(t, renew(c))
	}
	refused(t, renew(c), holdfast.Denied, "n2 has renewed too often")
	must(t, c.Renew(t.Context())) // nothing is due, and it still learns whom to trust
	must(t, renew(joinedClient(t, first)))
}

// jsonOfSize returns an object with one unknown field.
func jsonOfSize(size int) json.RawMessage {
	return json.RawMessage(`{"x":"` + strings.Repeat("a", size-len(`{"x":""}`)) + `"}`)
}

func TestTheSizeOfARequestIsLimited(t *testing.T) {
	c := joinedClient(t, firstMachine(t))
	_, err := post(t.Context(), c.transport(), c.Address, "/renew", jsonOfSize(requestBytesMax))
	must(t, err)
	_, err = post(t.Context(), c.transport(), c.Address, "/renew", jsonOfSize(requestBytesMax+1))
	refused(t, err, holdfast.Invalid, "malformed")
}

func TestTheSizeOfAResponseIsLimited(t *testing.T) {
	for _, size := range []int{responseBytesMax, responseBytesMax + 1} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Write(jsonOfSize(size))
		}))
		_, err := post(t.Context(), &http.Transport{}, server.Listener.Addr().String(), "/join", nil)
		server.Close()
		if size == responseBytesMax {
			must(t, err)
		} else {
			refused(t, err, holdfast.Invalid, "more than 32 MiB")
		}
	}
}
