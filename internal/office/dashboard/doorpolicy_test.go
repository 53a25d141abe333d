package dashboard

import "testing"

// Safari 15 runs the camera's WebAssembly only with a source that no other browser should get.
func TestOnlySafari15GetsUnsafeEval(t *testing.T) {
	for agent, want := range map[string]bool{
		"Mozilla/5.0 (iPhone; CPU iPhone OS 15_8 like Mac OS X) AppleWebKit/605.1.15 CriOS/125.0 Mobile/15E148 Safari/604.1":  true,
		"Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 Version/15.6 Safari/605.1.15":                   true,
		"Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 Version/16.0 Safari/605.1.15":                   false,
		"Mozilla/5.0 (iPhone; CPU iPhone OS 16_7 like Mac OS X) AppleWebKit/605.1.15 Version/16.6 Mobile/15E148 Safari/604.1": false,
	} {
		if got := webAssemblySource(agent); got == "'unsafe-eval'" != want {
			t.Errorf("%s gets %s", agent, got)
		}
	}
}
