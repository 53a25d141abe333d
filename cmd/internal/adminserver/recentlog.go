package adminserver

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
)

const (
	recentLines  = 2000
	lineBytesMax = 4 << 10
)

// RecentLog keeps the last 2,000 lines of a log, each cut at 4 KiB. The zero value is ready to use. It is safe for
// concurrent use.
type RecentLog struct {
	mu    sync.Mutex
	lines [recentLines]string
	next  int // index in lines that the next Write overwrites
}

// Write stores one log line.
func (l *RecentLog) Write(line []byte) (int, error) {
	text := strings.TrimSuffix(string(line[:min(len(line), lineBytesMax)]), "\n") + "\n"
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines[l.next] = text
	l.next = (l.next + 1) % recentLines
	return len(line), nil
}

// ServeHTTP answers with the lines, oldest first.
func (l *RecentLog) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	l.mu.Lock()
	lines := slices.Concat(l.lines[l.next:], l.lines[:l.next])
	l.mu.Unlock()
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, strings.Join(lines, "")) // fails only if the client has disconnected
}
