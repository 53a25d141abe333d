package sandbox

import (
	"bytes"
	"errors"
	"io"
	"net/http"
)

// errBroken is returned when an injected fault breaks the connection.
var errBroken = errors.New("the connection broke")

// Transport returns an http.RoundTripper that passes every request straight to the sandbox's handler, whatever the
// URL's host. Tests that use synctest need it, because virtual time does not advance while a goroutine waits on a real
// socket.
func (s *Server) Transport() http.RoundTripper { return inProcess{s.handler} }

// HandlerTransport returns an http.RoundTripper that passes every request to a handler in this process. As
// Config.Transport, it delivers webhooks without a network.
func HandlerTransport(h http.Handler) http.RoundTripper { return inProcess{h} }

type inProcess struct{ handler http.Handler }

func (t inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	type result struct {
		answer *http.Response
		err    error
	}
	done := make(chan result, 1) // buffered so that the handler never blocks if the caller has left
	in := r.Clone(r.Context())
	in.RequestURI = r.URL.RequestURI()
	if in.Body == nil {
		in.Body = http.NoBody
	}
	go func() {
		w := &answer{header: http.Header{}, status: http.StatusOK}
		defer func() {
			switch v := recover(); {
			case v == nil:
				done <- result{answer: w.response(in)}
			case v == any(http.ErrAbortHandler):
				done <- result{err: errBroken}
			default:
				panic(v)
			}
		}()
		t.handler.ServeHTTP(w, in)
	}()
	select {
	case got := <-done:
		return got.answer, got.err
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// An answer records the HTTP response that a handler writes.
type answer struct {
	header http.Header
	status int
	wrote  bool
	body   bytes.Buffer
}

func (a *answer) Header() http.Header { return a.header }

func (a *answer) WriteHeader(status int) {
	if !a.wrote {
		a.status = status
		a.wrote = true
	}
}

func (a *answer) Write(p []byte) (int, error) {
	a.wrote = true
	return a.body.Write(p)
}

func (a *answer) response(r *http.Request) *http.Response {
	return &http.Response{
		Status:        http.StatusText(a.status),
		StatusCode:    a.status,
		Proto:         "HTTP/1.1",
		ProtoMajor:    1,
		ProtoMinor:    1,
		Header:        a.header,
		Body:          io.NopCloser(&a.body),
		ContentLength: int64(a.body.Len()),
		Request:       r,
	}
}
