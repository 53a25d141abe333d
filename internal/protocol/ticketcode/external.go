package ticketcode

import (
	"crypto/sha256"
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the codes that holdfast has not signed: see holdfast.ExternalCode. code.js of the dashboard's scanner has the
// same rules.

var uuidBeforeSlash = regexp.MustCompile(`^([0-9a-f-]{36})/`)

// ExternalReadings returns the external codes that the texts of one scan may stand for, the likeliest first. Readers keep a final
// line break, and put a 0 before an odd number of digits in Interleaved 2 of 5. alf.io adds a signature that it does not export.
func ExternalReadings(texts ...string) (readings []string) {
	for _, text := range texts {
		text = strings.TrimSpace(text)
		if len(text) < holdfast.ExternalCodeBytesMin || len(text) > holdfast.ExternalCodeBytesMax {
			continue
		}
		readings = append(readings, text)
		if match := uuidBeforeSlash.FindStringSubmatch(text); match != nil {
			readings = append(readings, match[1])
		}
		if text[0] == '0' && len(text)%2 == 0 && strings.Trim(text, "0123456789") == "" {
			readings = append(readings, text[1:])
		}
	}
	return readings
}

// HashExternal returns what an offline door knows of an external code: the first 12 bytes of its SHA-256.
func HashExternal(code string) []byte {
	sum := sha256.Sum256([]byte(code))
	return sum[:12]
}
