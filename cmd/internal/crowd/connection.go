package crowd

import (
	"context"
	"crypto/tls"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/resources"
)

// This file gives each buyer an address and a connection of their own: see Config.Direct.

const (
	// handshakeTimeout is Chromium's.
	handshakeTimeout = 30 * time.Second
	// directPatience is how long a buyer keeps trying a request, and about how long Chromium waits for an answer.
	directPatience = 5 * time.Minute
)

// chromiumCurves has Chromium's key exchanges, of which the first two get a key share. By default Go would compute a
// share of P-384 too, which costs more than those two.
var chromiumCurves = []tls.CurveID{tls.X25519MLKEM768, tls.X25519, tls.CurveP256, tls.CurveP384}

// A connection is the http.RoundTripper of one browser. It connects when a request needs it, stays connected until the
// server closes, and then resumes the TLS session. Its transport repeats a request that a GOAWAY has refused.
type connection struct {
	crowd     *Crowd
	address   net.IP
	transport *http.Transport

	requests, bytes atomic.Int64 // bytes is the TCP payload in both directions

	mu     sync.Mutex
	socket *socket // the latest
	closed bool
}

// connectionOf returns the connection of a buyer, which lasts until closeConnection.
func (crowd *Crowd) connectionOf(buyerNumber int) *connection {
	crowd.mu.Lock()
	defer crowd.mu.Unlock()
	if c := crowd.connections[buyerNumber]; c != nil {
		return c
	}
	c := &connection{crowd: crowd, address: loopbackAddress(buyerNumber)}
	c.transport = &http.Transport{
		DialContext: c.dial,
		TLSClientConfig: &tls.Config{
			InsecureSkipVerify: true, // checking the chain would only cost the load generator's time
			ClientSessionCache: tls.NewLRUClientSessionCache(1),
			CurvePreferences:   chromiumCurves,
		},
		TLSHandshakeTimeout: handshakeTimeout,
		ForceAttemptHTTP2:   true,
		HTTP2:               &http.HTTP2Config{MaxReadFrameSize: 16 << 10}, // as in Chromium
		MaxConnsPerHost:     1,
		DisableCompression:  true,
	}
	crowd.connections[buyerNumber] = c
	return c
}

// loopbackAddress puts each of 64,000 buyers into a /24 network of their own. It avoids 127.0.0.0/16 and 127.255.0.0/16.
func loopbackAddress(n int) net.IP {
	return net.IPv4(127, byte(1+n%250), byte(n/250), byte(1+n/64_000))
}

func (crowd *Crowd) closeConnection(buyerNumber int) {
	crowd.mu.Lock()
	c := crowd.connections[buyerNumber]
	delete(crowd.connections, buyerNumber)
	crowd.mu.Unlock()
	if c == nil {
		return
	}
	c.transport.CloseIdleConnections()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	if c.socket != nil { // the transport keeps it while a cancelled request winds down
		c.socket.Close()
	}
}

func (c *connection) dial(ctx context.Context, network, address string) (net.Conn, error) {
	c.crowd.Live.Dials.Add(1)
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	if err := c.crowd.takeSocket(ctx); err != nil {
		return nil, err
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: c.address}, KeepAlive: -1}
	conn, err := dialer.DialContext(ctx, network, address)
	if err != nil {
		<-c.crowd.sockets
		c.crowd.noteShortage(err)
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		conn.Close()
		<-c.crowd.sockets
		return nil, net.ErrClosed
	}
	c.crowd.Live.Connections.Add(1)
	c.socket = &socket{Conn: conn, owner: c}
	return c.socket, nil
}

// socketsMax returns how many connections the buyers may have in all. The other files are for the rest of this process, such
// as a payment sandbox.
func socketsMax() int {
	const otherFiles = 400
	files := resources.Read().Files
	return max(files-otherFiles, files/2, 1)
}

// takeSocket waits until a buyer may open a connection.
func (crowd *Crowd) takeSocket(ctx context.Context) error {
	select {
	case crowd.sockets <- struct{}{}:
		return nil
	default:
		crowd.outOfConnections.Store(true)
	}
	select {
	case crowd.sockets <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *connection) currentSocket() *socket {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.socket
}

func (c *connection) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Scheme != "https" { // the payment sandbox
		return c.crowd.http.Transport.RoundTrip(request)
	}
	c.requests.Add(1)
	before := c.currentSocket()
	reuses := before != nil && before.answered.Load() && !before.closed.Load()
	response, err := c.transport.RoundTrip(asChromium(request))
	// Chromium silently sends a request again if a connection that has been used ends before the answer.
	if err != nil && reuses && request.Context().Err() == nil {
		again := asChromium(request)
		if request.GetBody != nil {
			again.Body, _ = request.GetBody() // it reads from memory
		}
		response, err = c.transport.RoundTrip(again)
	}
	if err == nil {
		c.currentSocket().answered.Store(true)
	}
	return response, err
}

// socket is one TCP connection, which counts its bytes.
type socket struct {
	net.Conn
	owner            *connection
	answered, closed atomic.Bool
}

func (s *socket) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	s.owner.bytes.Add(int64(n))
	return n, err
}

func (s *socket) Write(p []byte) (int, error) {
	n, err := s.Conn.Write(p)
	s.owner.bytes.Add(int64(n))
	return n, err
}

func (s *socket) Close() error {
	err := s.Conn.Close()
	if s.closed.CompareAndSwap(false, true) {
		s.owner.crowd.Live.Connections.Add(-1)
		<-s.owner.crowd.sockets
	}
	return err
}

// chromiumHeaders returns the headers that Chromium on a phone sends for one kind of request.
func chromiumHeaders(destination, mode, accept string) http.Header {
	return http.Header{
		"User-Agent": {"Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) " +
			"Chrome/156.0.0.0 Mobile Safari/537.36"},
		"Sec-Ch-Ua":          {`"Chromium";v="156", "Google Chrome";v="156", "Not-A.Brand";v="99"`},
		"Sec-Ch-Ua-Mobile":   {"?1"},
		"Sec-Ch-Ua-Platform": {`"Android"`},
		"Sec-Fetch-Site":     {"same-origin"},
		"Sec-Fetch-Dest":     {destination},
		"Sec-Fetch-Mode":     {mode},
		"Accept":             {accept},
		"Accept-Encoding":    {"gzip"},
		"Accept-Language":    {"en-US,en;q=0.9"},
		"Priority":           {"u=1, i"},
	}
}

var (
	pageHeaders = chromiumHeaders("document", "navigate",
		"text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,image/apng,*/*;q=0.8")
	imageHeaders   = chromiumHeaders("image", "no-cors", "image/avif,image/webp,image/apng,image/svg+xml,image/*,*/*;q=0.8")
	scriptHeaders  = chromiumHeaders("script", "cors", "*/*")
	refreshHeaders = chromiumHeaders("empty", "cors", "text/html")
	apiHeaders     = chromiumHeaders("empty", "cors", "application/json")
)

// asChromium returns a copy of a request with the headers of a browser.
func asChromium(request *http.Request) *http.Request {
	headers := pageHeaders
	switch path := request.URL.Path; {
	case strings.HasPrefix(path, "/api/"):
		headers = apiHeaders
	case strings.HasPrefix(path, "/static/"):
		headers = scriptHeaders
	case strings.HasSuffix(path, "/image"):
		headers = imageHeaders
	case strings.HasSuffix(path, "/queue/shared"):
		headers = refreshHeaders
	}
	sent := *request
	sent.Header = make(http.Header, len(headers)+len(request.Header)+1)
	maps.Copy(sent.Header, headers)
	maps.Copy(sent.Header, request.Header)
	if request.Method != http.MethodGet {
		sent.Header.Set("Origin", "https://"+request.URL.Host)
	}
	return &sent
}

// Traffic is what one buyer has sent and received until the waiting room was shown. Bytes are TCP payload in both
// directions, with the handshake.
type Traffic struct {
	Requests, Bytes int64 // without the image
	ImageBytes      int64
}

// trafficSampleStep says which buyers measure their traffic. They load the image last, so that it can be told apart.
const trafficSampleStep = 20

func (b *buyer) measuresTraffic() bool {
	return b.connection != nil && b.buyerNumber%trafficSampleStep == 0
}

func (b *buyer) measureTraffic(ctx context.Context, images []string) {
	traffic := Traffic{Requests: b.connection.requests.Load(), Bytes: b.connection.bytes.Load()}
	b.loadFiles(ctx, images)()
	traffic.ImageBytes = b.connection.bytes.Load() - traffic.Bytes
	b.updateRecord(func(r *Record) { r.Traffic = append(r.Traffic, traffic) })
}
