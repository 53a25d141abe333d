//go:build e2e

package main

import (
	"os"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// sandboxOrganization creates city-theatre, which may take money with the sandbox's account.
const sandboxOrganization = "holdfast organization set city-theatre --payment-accounts acct_sandbox"

func TestOrganizerAPIGuide(t *testing.T) {
	r := newGuideReader(t, "curl", "jq")
	r.run(sandboxOrganization)
	r.follow("developers/organizer-api.md", "http://127.0.0.1:8080", r.shop)
	mustContain(t, r.run(`code=$(holdfast order list recital --metadata crm_id=4711 -o json | jq -r .code)
holdfast order set-metadata recital $code --metadata "seat=aisle, front"`), "crm_id=4711", "seat=aisle, front")

	out := r.run(
		`export HOLDFAST_API_KEY=$(holdfast api-key create city-theatre nightly auditor) HOLDFAST_SITE=` + r.shop + `
holdfast order changes recital
holdfast event list
holdfast event pause recital || echo "exit $?"
unset HOLDFAST_API_KEY
holdfast api-key list city-theatre
holdfast api-key revoke city-theatre nightly -o json
holdfast audit list`,
	)
	mustContain(t, out, "Ada King", "Piano Recital", "exit 7", "nightly  auditor", `"items": []`, "API key nightly")
}

// The tools come from npm and the Go module proxy, in the versions that the files in testdata/clients pin.
func TestGeneratedClients(t *testing.T) {
	soak.Only(t)
	r := newGuideReader(t, "curl", "npm", "go")
	must(t, os.CopyFS(r.home, os.DirFS("testdata/clients")))
	key := strings.TrimSpace(
		r.run(sandboxOrganization + " >/dev/null; holdfast api-key create city-theatre generated owner"))
	r.env = append(r.env, "HOLDFAST_API_KEY="+key, "HOLDFAST_SITE="+r.shop, "REDOCLY_TELEMETRY=off",
		"REDOCLY_SUPPRESS_UPDATE_NOTICE=true")
	r.run(`npm ci --ignore-scripts --no-audit --no-fund --silent
curl -fsS -o buyers.json $HOLDFAST_SITE/api/v1/openapi.json
curl -fsS -o openapi.json $HOLDFAST_SITE/api/v1/organizer/openapi.json`)
	t.Log(r.run("npx redocly lint --format summary buyers.json openapi.json"))
	for _, script := range []string{
		"npx openapi-typescript openapi.json -o api.d.ts; npx tsc --strict --module nodenext --target es2022 shop.ts; node shop.js",
		"go tool oapi-codegen -generate types,client -response-type-suffix Reply -package main -o api.go openapi.json; go run .",
	} {
		mustContain(t, r.run(script), "ticket 1 is refunded", ",2,eur,0.00,0.00,50.00")
	}
}
