// Package drandtest has a stand-in for drand's relays, so that no test contacts the public ones.
package drandtest

import (
	"fmt"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/draw"
)

// signature is quicknet's for round 1000.
const signature = "b44679b9a59af2ec876b1a6b1ad52ea9b1615fc3982b19576350f93447cb1125e342b73a8dd2bacbe47e4b6b63ed5e39"

// Relay serves round 1000, which probes ask for. To anything else it answers 404, as drand's daemon does.
var Relay = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/"+draw.QuicknetChain+"/public/1000" {
		http.NotFound(w, r)
		return
	}
	fmt.Fprintf(w, `{"round":1000,"signature":%q}`, signature)
})
