package loopback

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Two draws of 400 from 12,000 ports would share 13 on average.
func TestTwoProcessesNeverReserveTheSamePort(t *testing.T) {
	const childEnv, count = "LOOPBACK_TEST_CHILD", 400
	addresses, err := Reserve(count)
	if err != nil {
		t.Fatal(err)
	}
	if os.Getenv(childEnv) != "" {
		fmt.Println(strings.Join(addresses, " "))
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name())
	child.Env = append(os.Environ(), childEnv+"=1")
	output, err := child.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	line, _, _ := strings.Cut(string(output), "\n")
	addresses = append(addresses, strings.Fields(line)...)
	slices.Sort(addresses)
	if distinct := len(slices.Compact(addresses)); distinct != 2*count {
		t.Errorf("%d distinct addresses, want %d", distinct, 2*count)
	}
}

func TestAPortInUseIsNotReserved(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if lockIfFree(server.Addr().String()) == nil {
		t.Error("reserved a port on which a server listens")
	}
}
