// Package requestid gives each HTTP request a random id, which is in its response and in its log lines.
//
// The id is only a header, and never part of a body or an ETag, so a shared cache stores a response as it would without one.
// An id that a client sends is ignored, because the log must not depend on what a stranger chooses.
package requestid

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"log/slog"
	"math/rand/v2"
	"net/http"
)

// Header is the response's header that has the id.
const Header = "Request-Id"

const prefix = "req_"

type key struct{}

// scope is the context of a request. It also is the memory of the header's list of values, which saves an allocation.
type scope struct {
	context.Context
	id [1]string
}

func (s *scope) Value(k any) any {
	if k == (key{}) {
		return s
	}
	return s.Context.Value(k)
}

// Assign puts a new id, such as req_5f3a9c0e71d2b846, into the response's headers. It returns r with the id in its context.
func Assign(w http.ResponseWriter, r *http.Request) *http.Request {
	var random [8]byte
	binary.BigEndian.PutUint64(random[:], rand.Uint64()) // the id opens nothing, so it need not be secret
	var text [len(prefix) + 2*len(random)]byte
	copy(text[:], prefix)
	hex.Encode(text[len(prefix):], random[:])

	s := &scope{Context: r.Context(), id: [1]string{string(text[:])}}
	w.Header()[Header] = s.id[:]
	return r.WithContext(s)
}

// Suffix returns the end of an error message that names a request, or "" if id is empty.
func Suffix(id string) string {
	if id == "" {
		return ""
	}
	return " (request " + id + ")"
}

// Logger returns a logger that adds request_id to each line that is logged with the context of a request.
func Logger(log *slog.Logger) *slog.Logger {
	if _, done := log.Handler().(handler); done {
		return log
	}
	return slog.New(handler{log.Handler()})
}

type handler struct{ slog.Handler }

func (h handler) Handle(ctx context.Context, record slog.Record) error {
	if s, ok := ctx.Value(key{}).(*scope); ok {
		record = record.Clone()
		record.AddAttrs(slog.String("request_id", s.id[0]))
	}
	return h.Handler.Handle(ctx, record)
}

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs)}
}

func (h handler) WithGroup(name string) slog.Handler { return handler{h.Handler.WithGroup(name)} }
