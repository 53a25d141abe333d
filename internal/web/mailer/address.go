package mailer

import (
	"net/mail"
	"strings"

	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// AddressBytesMax is the longest mail address, in bytes.
const AddressBytesMax = 254

// ParseAddress returns the bare mail address in a text, or an error for the field "mail".
func ParseAddress(text string) (string, error) {
	parsed, err := mail.ParseAddress(text)
	if err != nil || len(parsed.Address) > AddressBytesMax || strings.ContainsAny(parsed.Address, "\r\n") {
		return "", apierror.InvalidInput("mail", "mail_invalid", "this is not a mail address")
	}
	return parsed.Address, nil
}

// NormalizeAddress normalizes a mail address for comparison.
func NormalizeAddress(address string) string { return strings.ToLower(strings.TrimSpace(address)) }
