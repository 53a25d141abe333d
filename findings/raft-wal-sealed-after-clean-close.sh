#!/usr/bin/env bash
# Guess:   a log that was closed without an error accepts appends when it is opened again.
# Really:  raft-wal begins the next segment in the background. If Close comes first, Open succeeds, but appends return
#          the error "segment is sealed". Opening it once more does not help.
# Matters: a node that stops at such a moment cannot write after its restart.
# Seen:    hashicorp/raft-wal v0.4.2, hashicorp/raft v1.7.3, Go 1.26, December 2026.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
export GOFLAGS='-mod=mod -trimpath'

cat > main.go <<'GO'
package main

import (
	"fmt"
	"runtime"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

func appendOne(index uint64) error {
	log, err := wal.Open(".", wal.WithSegmentSize(8<<10))
	if err != nil {
		panic(err)
	}
	defer log.Close()
	return log.StoreLog(&raft.Log{Index: index, Data: make([]byte, 1<<10)})
}

func main() {
	runtime.GOMAXPROCS(1)
	for index := uint64(1); index <= 200; index++ {
		if err := appendOne(index); err != nil {
			fmt.Println("append after a clean close:", err)
			fmt.Println("after another restart:", appendOne(index))
			return
		}
	}
}
GO
go mod init finding >/dev/null 2>&1
go get github.com/hashicorp/raft-wal@v0.4.2 github.com/hashicorp/raft@v1.7.3 >/dev/null 2>&1
go run . | tee seen
diff seen - <<'SEEN'
append after a clean close: segment is sealed
after another restart: segment is sealed
SEEN
echo 'as described'
