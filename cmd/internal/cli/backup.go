package cli

import (
	"os"

	"filippo.io/age"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ReadAgeKey reads the private key that decrypts backups. The file has the format of the encryption tool age. It
// returns nil if path is empty.
func ReadAgeKey(flag, path string) (age.Identity, error) {
	if path == "" {
		return nil, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "backup", Field: flag, Err: err}
	}
	defer file.Close()
	keys, err := age.ParseIdentities(file)
	if err != nil || len(keys) != 1 {
		// Leave err out of the message, because it may contain the secret key.
		return nil, &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "backup",
			Field:   flag,
			Message: path + " is not a file with one key",
		}
	}
	return keys[0], nil
}

// DaysMax keeps a number of days within the range of a time.Duration.
const DaysMax = 36_500
