package clustersecret

import (
	"crypto/subtle"
	"encoding/base32"
	"encoding/binary"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file makes and checks the codes with which a visitor proves to read a mailbox. Nothing is stored: a code is a MAC
// of what it is for, and of the minute in which it was made.

// VerificationLife is how long a code of VerificationCode works, at most.
const VerificationLife = 30 * time.Minute

// VerificationCode returns a code such as K7M3Q-XA2BD. subject says what it is for, and who may use it. A guess is
// right with a chance of 2^-45: the code has 50 bits, and about 30 are valid at a time.
func (s *Secrets) VerificationCode(subject hashdomain.Hash, now time.Time) string {
	code := verificationCode(s.Keys(hashdomain.EmailLinkKey, 0)[0], subject, now)
	return code[:5] + "-" + code[5:]
}

// IsVerificationCode reports whether text is a valid code for subject, in any letter case and with or without its dash.
func (s *Secrets) IsVerificationCode(text string, subject hashdomain.Hash, now time.Time) (valid bool) {
	typed := []byte(strings.ToUpper(typingMistakes.Replace(text)))
	if len(typed) != verificationLength {
		return false
	}
	for _, key := range s.Keys(hashdomain.EmailLinkKey, 0) {
		// The first minute lies ahead, because the clock of the frontend that made the code may.
		for age := -time.Minute; age < VerificationLife; age += time.Minute {
			want := verificationCode(key, subject, now.Add(-age))
			valid = subtle.ConstantTimeCompare(typed, []byte(want)) == 1 || valid
		}
	}
	return valid
}

const verificationLength = 10

// typingMistakes drops separators, and replaces the digits that base32 lacks with the letters that look like them.
var typingMistakes = strings.NewReplacer("-", "", " ", "", "0", "O", "1", "I", "8", "B")

func verificationCode(key []byte, subject hashdomain.Hash, at time.Time) string {
	minute := binary.LittleEndian.AppendUint64(nil, uint64(at.Unix()/60))
	sum := hashdomain.VerificationCode.MAC(key, subject[:], minute)
	return base32.StdEncoding.EncodeToString(sum[:])[:verificationLength]
}
