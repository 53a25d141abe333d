package payment

import (
	"cmp"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/holdfast-db/holdfast/internal/process/filemode"
)

// Secret holds a string, such as an API key, that must not appear in logs or output. It is printed, logged and encoded
// as ***. Only Reveal returns the real value.
type Secret struct{ text string }

// secretBytesMax is the maximum size of a secret's file. It keeps a mistyped path from loading a huge file.
const secretBytesMax = 4096

// NewSecret returns text as a Secret.
func NewSecret(text string) Secret { return Secret{text} }

// Reveal returns the secret text. Use it only to send or verify the secret.
func (s Secret) Reveal() string { return s.text }

// IsZero reports whether the secret is empty.
func (s Secret) IsZero() bool { return s.text == "" }

func (s Secret) String() string {
	if s.text == "" {
		return ""
	}
	return "***"
}

// Format prints *** for every verb, including %q and %x.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(s.String())) }

// GoString, MarshalText and LogValue hide the secret in Go syntax, in text encodings such as JSON, and in slog output.
func (s Secret) GoString() string             { return s.String() }
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }
func (s Secret) LogValue() slog.Value         { return slog.StringValue(s.String()) }

// ReadSecret reads a secret from the named file, or from the environment variable if file is "". Errors never contain
// any part of the secret. A file that other users can read is refused.
func ReadSecret(file, variable string) (Secret, error) {
	all, err := ReadSecrets(file, variable)
	switch {
	case err != nil:
		return Secret{}, err
	case len(all) > 1:
		return Secret{}, &Error{
			Kind:    Invalid,
			Op:      "read secret",
			Message: cmp.Or(file, "the variable "+variable) + " contains more than one word",
		}
	}
	return all[0], nil
}

// ReadSecrets reads one or more secrets, one per line, from the named file, or from the environment variable if file is
// "". Several secrets let the old and the new one both be valid during a rotation.
func ReadSecrets(file, variable string) ([]Secret, error) {
	fail := func(message string, err error) ([]Secret, error) {
		return nil, &Error{Kind: Invalid, Op: "read secret", Message: message, Err: err}
	}
	from := "the variable " + variable
	text := os.Getenv(variable)
	if file != "" {
		from = file
		info, err := os.Stat(file)
		if err != nil {
			return fail("the file cannot be read", err)
		}
		if info.Mode().IsRegular() && info.Size() > secretBytesMax {
			return fail(fmt.Sprintf("%s is larger than %d bytes: check the path", file, secretBytesMax), nil)
		}
		if filemode.Exposed(info) {
			return fail(
				fmt.Sprintf("other users can read %s (mode %04o): run chmod 600 on it", file, info.Mode().Perm()), nil)
		}
		raw, err := os.ReadFile(file)
		if err != nil {
			return fail("the file cannot be read", err)
		}
		text = string(raw)
	}
	words := strings.Fields(text)
	switch {
	case len(words) == 0:
		return fail(from+" contains no secret", nil)
	case len(text) > secretBytesMax:
		return fail(fmt.Sprintf("%s has more than %d bytes", from, secretBytesMax), nil)
	}
	secrets := make([]Secret, len(words))
	for i, word := range words {
		secrets[i] = NewSecret(word)
	}
	return secrets, nil
}
