// Package apikey makes and recognizes API keys.
//
// A key is hf_ORGANIZATION_NAME_SECRET. The directory stores it as a user with the address NAME.HASH@api-key.invalid, where
// HASH is 130 bits of the key's SHA-256. So a key has a role, counts towards the organization's quotas, appears in the
// audit log and loses access exactly as a person does. The secret has 130 random bits, which is why a fast hash is enough.
// No email reaches the domain (RFC 2606), so the address cannot be used to sign in.
package apikey

import (
	"crypto/rand"
	"encoding/base32"
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

const domain = "@api-key.invalid"

var (
	namePattern    = regexp.MustCompile(`^[a-z0-9-]{1,40}$`)
	keyPattern     = regexp.MustCompile(`^hf_([a-z0-9-]+)_([a-z0-9-]{1,40})_[A-Z2-7]{26,}$`)
	addressPattern = regexp.MustCompile(
		`^([a-z0-9-]{1,40})\.([a-z2-7]{6})[a-z2-7]{20}` + regexp.QuoteMeta(domain) + `$`)
)

// IsName reports whether a key can have this name.
func IsName(name string) bool { return namePattern.MatchString(name) }

// New returns a random key. The name must satisfy IsName.
func New(organization, name string) string {
	return "hf_" + organization + "_" + name + "_" + rand.Text()
}

// Parse returns the organization and the address of the user that stands for a key. ok is false if text is no key.
func Parse(text string) (organization, address string, ok bool) {
	parts := keyPattern.FindStringSubmatch(text)
	if parts == nil {
		return "", "", false
	}
	hash := hashdomain.APIKey.Sum([]byte(text))
	return parts[1], parts[2] + "." + strings.ToLower(base32.StdEncoding.EncodeToString(hash[:])[:26]) + domain, true
}

// Describe returns the name of the key that a user's address stands for, and the beginning of its hash. ok is false for
// the address of a person.
func Describe(address string) (name, fingerprint string, ok bool) {
	if parts := addressPattern.FindStringSubmatch(address); parts != nil {
		return parts[1], parts[2], true
	}
	return "", "", false
}

// Is reports whether a user's address stands for a key.
func Is(address string) bool { return addressPattern.MatchString(address) }

// Label returns a key's address as people should read it, such as "API key shop (k3j4h5)". It returns any other address
// as it is.
func Label(address string) string {
	if name, fingerprint, ok := Describe(address); ok {
		return LabelOf(name, fingerprint)
	}
	return address
}

// LabelOf is Label for what Describe returns.
func LabelOf(name, fingerprint string) string { return "API key " + name + " (" + fingerprint + ")" }

// AuthorLabel is Label for the author of a change, which is ORGANIZATION/ADDRESS.
func AuthorLabel(author string) string {
	if organization, address, ok := strings.Cut(author, "/"); ok {
		return organization + "/" + Label(address)
	}
	return author
}
