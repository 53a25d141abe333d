package staff

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
)

// When a member refuses a gRPC call, it sends the status in the HTTP header. The proxy must move the status to the
// trailer, because gRPC clients ignore a status in a header that is flushed before the stream ends.
func TestStatusOfRefusedCallsArrivesAsTrailer(t *testing.T) {
	member := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Grpc-Status", "7")
		w.Header().Set("Grpc-Message", "denied")
	}))
	defer member.Close()
	to, err := url.Parse(member.URL)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewUnstartedServer(
		&httputil.ReverseProxy{
			Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(to) },
			FlushInterval:  -1,
			ModifyResponse: statusAsTrailer,
		},
	)
	proxy.EnableHTTP2 = true
	proxy.StartTLS()
	defer proxy.Close()
	for range 50 {
		answer, err := proxy.Client().Get(proxy.URL)
		if err != nil {
			t.Fatal(err)
		}
		// Read the whole body: trailers are available only afterwards.
		if _, err := io.Copy(io.Discard, answer.Body); err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.Trailer.Get("Grpc-Status") != "7" || answer.Trailer.Get("Grpc-Message") != "denied" ||
			answer.Header.Get("Grpc-Status") != "" {
			t.Fatalf("header %v, trailer %v", answer.Header, answer.Trailer)
		}
	}
}
