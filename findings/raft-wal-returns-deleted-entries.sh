#!/usr/bin/env bash
# Guess:   after DeleteRange, GetLog reports that a deleted entry is not found, as the in-memory store of Raft does.
# Really:  raft-wal still returns deleted entries of its newest segment, until it is opened again. FirstIndex is right.
# Matters: code that walks backwards until "not found" sees another log before and after a restart.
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

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

func main() {
	for _, when := range []string{"same process", "reopened"} {
		log, err := wal.Open(".")
		if err != nil {
			panic(err)
		}
		if when == "same process" {
			log.StoreLogs([]*raft.Log{{Index: 1}, {Index: 2}, {Index: 3}, {Index: 4}, {Index: 5}})
			log.DeleteRange(1, 3)
		}
		first, _ := log.FirstIndex()
		fmt.Printf("%s: first index %d, entry 2: %v\n", when, first, log.GetLog(2, new(raft.Log)))
		log.Close()
	}
}
GO
go mod init finding >/dev/null 2>&1
go get github.com/hashicorp/raft-wal@v0.4.2 github.com/hashicorp/raft@v1.7.3 >/dev/null 2>&1
go run . | tee seen
diff seen - <<'SEEN'
same process: first index 4, entry 2: <nil>
reopened: first index 4, entry 2: log not found
SEEN
echo 'as described'
