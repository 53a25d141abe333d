package browser

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/page/sample"
)

// serveSamples starts a test server and returns its URL. /state/NAME serves a sample page. /draw?forge=FIELD serves the
// page that verifies the waiting room's lottery, with the named field of the lottery's record tampered with.
func serveSamples(t testing.TB) string {
	t.Helper()
	skipIfExternal(t)
	pages, err := page.New(page.Config{})
	must(t, err)
	show := func(w http.ResponseWriter, write func(*page.Pages, io.Writer) error) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Content-Security-Policy", pages.Policy(page.PolicyOptions{Nonce: sample.Nonce}))
		if err := write(pages, w); err != nil {
			t.Error(err)
		}
	}
	mux := http.NewServeMux()
	mux.Handle("GET /static/", pages.Static(nil))
	for _, state := range sample.All() {
		mux.HandleFunc("GET /state/"+state.Name, func(w http.ResponseWriter, _ *http.Request) { show(w, state.Write) })
	}
	mux.HandleFunc("GET /draw", func(w http.ResponseWriter, r *http.Request) {
		show(w, func(p *page.Pages, w io.Writer) error { return p.Draw(w, drawView(r.FormValue("forge"))) })
	})
	mux.HandleFunc("GET /record", func(w http.ResponseWriter, r *http.Request) {
		record, _ := drawRecord(r.FormValue("forge"))
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(record); err != nil {
			t.Error(err)
		}
	})
	// Answer every API call with "retry in a minute", which keeps the pages' scripts idle. A 404 would make the
	// checkout page reload.
	mux.HandleFunc("/api/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"error":{"retry_after_ms":60000}}`)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

// On a slow network, a page is painted before its scripts arrive. The scripts must not shift the layout when they run.
func TestPagesDoNotMoveWhenTheirScriptsArrive(t *testing.T) {
	samples := serveSamples(t)
	slow := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host, _ = strings.Cut(samples, "://")
			if strings.HasSuffix(r.In.URL.Path, ".js") {
				time.Sleep(150 * time.Millisecond)
			}
		},
		ModifyResponse: func(r *http.Response) error {
			r.Header.Set("Cache-Control", "no-store")
			if !strings.HasPrefix(r.Request.URL.Path, "/state/") {
				return nil
			}
			// A busy browser paints half a page, and the rest moves it. This makes it wait for the whole text.
			text, err := io.ReadAll(r.Body)
			whole := strings.Replace(string(text), "</head>",
				`<link rel="expect" href="#none" blocking="render"></head>`, 1)
			r.Body.Close()
			r.Body = io.NopCloser(strings.NewReader(whole))
			r.ContentLength = -1
			r.Header.Del("Content-Length")
			return err
		},
	})
	t.Cleanup(slow.Close)
	for _, screen := range []screen{phone, desktop} {
		t.Run(screen.name, func(t *testing.T) {
			t.Parallel()
			v := visit(t, slow.URL, screen)
			for _, state := range []string{"list-full", "event-queue-opens", "queue-join", "queue-waiting", "draw-done",
				"checkout-price-types", "order-paid"} {
				v.open("/state/" + state)
				v.standsStill()
			}
		})
	}
}

// Parameters of the sample draw that drawRecord builds.
const (
	drawEvent = 7
	// drawNumber is the visitor's queue number. The value is chosen to test an edge case: the last leaf of an
	// incomplete Merkle tree.
	drawNumber = 10
)

var drawBatches = []int{3, 1, 7}

func drawKey(number int) holdfast.QueueKey { return sha256.Sum256([]byte{'k', byte(number)}) }

func drawView(forged string) page.DrawView {
	record, path := drawRecord("")
	text := func(h draw.Hash) string { return hex.EncodeToString(h[:]) }
	own := &page.OwnEntry{Number: drawNumber, Key: text(draw.Hash(drawKey(drawNumber)))}
	for _, h := range path {
		own.Path = append(own.Path, text(h))
	}
	return page.DrawView{
		Frame:     page.Frame{Nonce: sample.Nonce, CSRF: sample.CSRF},
		Event:     sample.Head(),
		RecordURL: "/record?forge=" + forged,
		Own:       own,
		Limits:    sample.Limits(),
		Draw: page.Draw{
			Commit:  text(record.Commitment),
			Frozen:  true,
			Drawn:   true,
			Entries: record.Participants,
			Root:    text(record.Chain),
			Seed:    text(record.Seed),
			Beacon:  "a test beacon",
		},
	}
}

// Passing withQuicknet to drawRecord yields a valid record whose random value is a real one from drand, the public
// randomness service.
const withQuicknet = "quicknet"

func quicknetRound1000() []byte {
	signature, _ := hex.DecodeString(
		"b44679b9a59af2ec876b1a6b1ad52ea9b1615fc3982b19576350f93447cb1125e342b73a8dd2bacbe47e4b6b63ed5e39")
	return signature
}

// drawRecord returns a sample record of the waiting room's lottery, and the Merkle proof that the visitor took part. If
// forged is not empty, it names a field of the record to tamper with.
func drawRecord(forged string) (r *draw.Record, path []draw.Hash) {
	secret := holdfast.QueueSecret(sha256.Sum256([]byte("a secret for tests")))
	signer := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	r = &draw.Record{
		Format:     draw.Format,
		Event:      drawEvent,
		Commitment: draw.Commitment(drawEvent, secret),
		OpenedMs:   1000,
		DrawMs:     2000,
		FrozenMs:   2000,
		DrawnMs:    9000,
		Beacon: holdfast.Beacon{
			Kind:      holdfast.BeaconChain,
			PublicKey: [32]byte(signer.Public().(ed25519.PublicKey)),
			GenesisMs: 500,
			PeriodMs:  300,
		},
		FallbackMs: 5000,
		Chain:      draw.EmptyChain(drawEvent),
		Drawn:      true,
		Secret:     draw.RevealedSecret(secret),
	}
	for _, n := range drawBatches {
		base := int(r.Participants)
		leaves := make([]draw.Hash, n)
		for i := range leaves {
			leaves[i] = draw.Leaf(drawEvent, drawKey(base+i))
		}
		if drawNumber >= base && drawNumber < base+n {
			path = draw.Path(leaves, drawNumber-base)
		}
		h := draw.JoinBatch{Base: holdfast.QueueNumber(base), Count: uint32(n), Root: draw.Root(leaves)}
		r.Batches = append(r.Batches, h)
		r.Chain = draw.ExtendChain(r.Chain, &h)
		r.Participants = r.Participants + uint32(n)
	}
	round := &holdfast.BeaconRound{Round: draw.RoundFor(&r.Beacon, r.FrozenMs), Previous: [64]byte{1, 2, 3}}
	message := draw.SignedMessage(round.Round, &round.Previous)
	round.Signature = [64]byte(ed25519.Sign(signer, message[:]))
	r.Round = round
	r.Seed = draw.Seed(secret, r.Chain, r.Participants, round)
	switch forged {
	case "":
	case withQuicknet:
		useQuicknet(r, 1000, func([]byte) {})
	default:
		forgeries[forged](r)
	}
	return r, path
}

// useQuicknet sets the draw's source of randomness to the given round of Quicknet, a public drand beacon. The signature
// is always the real one of round 1000, so any other round is invalid. The callback can corrupt the signature.
func useQuicknet(r *draw.Record, round uint64, change func(signature []byte)) {
	r.Beacon = holdfast.Quicknet()
	r.Round = &holdfast.BeaconRound{Round: round}
	copy(r.Round.Signature[:], quicknetRound1000())
	change(r.Round.Signature[:draw.QuicknetSignatureBytes])
	r.OpenedMs = 1
	r.DrawMs = 0
	r.FrozenMs = r.Beacon.RoundTimeMs(round) - 1
	r.DrawnMs = r.Beacon.RoundTimeMs(round) + 1
	r.Seed = draw.Seed(holdfast.QueueSecret(r.Secret), r.Chain, r.Participants, r.Round)
}

// forgeries maps the name of a draw record's field to a function that tampers with it.
var forgeries = map[string]func(*draw.Record){
	"secret": func(r *draw.Record) { r.Secret[0] ^= 1 },
	// Change the secret and its hash (the commitment) together. The record is then consistent in itself, but no longer
	// matches the commitment shown on the page.
	"commitment": func(r *draw.Record) {
		r.Secret[0] ^= 1
		r.Commitment = draw.Commitment(drawEvent, holdfast.QueueSecret(r.Secret))
		r.Seed = draw.Seed(holdfast.QueueSecret(r.Secret), r.Chain, r.Participants, r.Round)
	},
	"seed":                  func(r *draw.Record) { r.Seed[31] ^= 1 },
	"chain":                 func(r *draw.Record) { r.Chain[0] ^= 1 },
	"order of batches":      func(r *draw.Record) { r.Batches[0], r.Batches[1] = r.Batches[1], r.Batches[0] },
	"a root":                func(r *draw.Record) { r.Batches[2].Root[5] ^= 1 },
	"cohort":                func(r *draw.Record) { r.Participants-- },
	"frozen_ms":             func(r *draw.Record) { r.FrozenMs = 1999 },
	"drawn_ms":              func(r *draw.Record) { r.DrawnMs = 1999 },
	"signature":             func(r *draw.Record) { r.Round.Signature[7] ^= 1 },
	"round":                 func(r *draw.Record) { r.Round.Round++ },
	"round of drand":        func(r *draw.Record) { useQuicknet(r, 1001, func([]byte) {}) },
	"sign of drand's point": func(r *draw.Record) { useQuicknet(r, 1000, func(s []byte) { s[0] ^= 0x20 }) },
	"point, at infinity": func(r *draw.Record) {
		useQuicknet(r, 1000, func(s []byte) {
			clear(s)
			s[0] = 0xc0
		})
	},
	"point, of order 3": func(r *draw.Record) {
		useQuicknet(r, 1000, func(s []byte) {
			clear(s)
			s[0] = 0x80
		})
	},
	"fallback": func(r *draw.Record) {
		r.Round = nil
		r.Fallback = true
		r.DrawnMs = 2001
		r.Seed = draw.Seed(holdfast.QueueSecret(r.Secret), r.Chain, r.Participants, nil)
	},
}
