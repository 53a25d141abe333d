package server

import "testing"

func TestReturnAddresses(t *testing.T) {
	s := &Server{cfg: Config{ReturnTo: []string{"https://shop.test"}}}
	for to, ok := range map[string]bool{"": true, "/e/evening": true, "https://shop.test/thanks?x=1": true, "//evil.test": false, "https://evil.test": false,
		"https://shop.test.evil.test/": false, "https://u@shop.test/": false, "javascript:alert(1)": false, "/\\evil.test": false, "evil": false} {
		if _, err := (&Request{server: s}).RedirectTarget(to); (err == nil) != ok {
			t.Errorf("%q: %v, want success: %v", to, err, ok)
		}
	}
}
