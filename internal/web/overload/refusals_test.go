package overload

import (
	"bytes"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestSilentConnectionsUseUpTheRefusalsOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Listener
		defer l.wg.Wait()
		connect := func() net.Conn {
			visitor, accepted := net.Pipe()
			l.refuse(accepted)
			return visitor
		}
		wantAnswer := func(when string, want []byte) {
			visitor := connect()
			_, _ = io.WriteString(visitor, "GET / HTTP/1.1\r\n\r\n") // fails if the connection is closed
			if got, _ := io.ReadAll(visitor); !bytes.Equal(got, want) {
				t.Errorf("%s: the answer is %q, want %q", when, got, want)
			}
			synctest.Wait()
		}
		for range refusingMax - 1 {
			connect()
		}
		wantAnswer("at the limit", refusalResponse)
		connect()
		wantAnswer("beyond the limit", nil)
		time.Sleep(refusalTimeout + 1)
		wantAnswer("after the timeout", refusalResponse)
	})
}
