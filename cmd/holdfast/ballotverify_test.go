package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/ballot"
)

// No cluster runs in this test.
func TestBallotVerify(t *testing.T) {
	const file = "../../client/ballot/testdata/record.jsonl"
	record := readFile(t, file)
	sealed, _, _ := strings.Cut(record, `{"draw"`)
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(sealed)))
	winner := find(t, `"position":1,"entry":"(\w+)"`, record)
	receiptText := find(t, `(\{"entry":"`+winner+`","wish".*)`, record)
	receipt := tempFile(t, receiptText+"\n")
	verify := func(want int, args ...string) string {
		t.Helper()
		code, out, errs := execute(t, append([]string{"ballot", "verify"}, args...)...)
		if code != want {
			t.Fatalf("%q exits with %d, want %d\n%s%s", args, code, want, out, errs)
		}
		return out + errs
	}

	out := verify(exitOK, file, "--digest", digest, "--receipt", receipt)
	mustContain(t, out, "the record is valid", "4 with 8 seats", digest+", as noted", "quicknet, round 1000", "position 1, won",
		"friday, stalls, row A, position 2")
	if strings.Contains(out, "WARNING") {
		t.Errorf("nothing is left to warn of in\n%s", out)
	}
	mustContain(t, verify(exitOK, file), "no --digest was given")
	mustContain(t, verify(exitOK, tempFile(t, sealed), "--receipt", receipt), "NOT DRAWN", digest, "unchanged")

	const bare = `{"ballot":{"format":1,"show":"\u001b[2J","closes_ms":1}}` + "\n" + `{"seal":{"at_ms":1}}` + "\n"
	mustContain(t, verify(exitOK, tempFile(t, bare)), "no public beacon", `"\x1b[2J"`)

	var verdict struct {
		Valid bool
		ballot.Report
	}
	must(t, json.Unmarshal([]byte(verify(exitOK, file, "--receipt", receipt, "-o", "json")), &verdict))
	if !verdict.Valid || !verdict.Drawn || verdict.Digest != digest || len(verdict.Receipts[0].Seats) != 2 {
		t.Errorf("got %+v; want verdict.Valid = true, verdict.Drawn = true, verdict.Digest = %q, len(verdict.Receipts[0].Seats) = 2",
			verdict, digest)
	}

	forged := tempFile(t, strings.Replace(record, `"seats":[0,1]`, `"seats":[0,4]`, 1))
	mustContain(t, verify(exitUnhealthy, forged), "INVALID: line 13: award.seats")
	mustContain(t, verify(exitUnhealthy, forged, "-o", "json"), `"valid": false`, `"line": 13`, `"field": "award.seats"`)
	mustContain(t, verify(exitUnhealthy, file, "--digest", strings.Repeat("0", 64)), "not the record that was sealed")
	changed := tempFile(t, strings.Replace(receiptText, `"count":2`, `"count":3`, 1))
	mustContain(t, verify(exitUnhealthy, file, "--receipt", receipt, "--receipt", changed), "but the receipt has")

	verify(exitUsage, file, "--digest", "")
	verify(exitUsage, file, "--digest", digest[2:])
	verify(exitUsage, file, "--receipt", file)
	verify(exitUsage, file, "--receipt", "nothing")
	verify(exitUsage, "nothing")

	withStdin(t, record)
	mustContain(t, verify(exitOK, "-"), "the record is valid")
}
