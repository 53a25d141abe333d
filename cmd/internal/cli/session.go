package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-db/holdfast/client/login"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
)

// SessionFileEnv is the environment variable with the path of the session file. By default, the file is in
// os.UserConfigDir.
const SessionFileEnv = "HOLDFAST_SESSION_FILE"

// With these environment variables, commands use an API key at a site instead of a saved session.
const (
	APIKeyEnv = "HOLDFAST_API_KEY"
	SiteEnv   = "HOLDFAST_SITE"
)

// SavedSession is the content of the session file.
type SavedSession struct {
	login.Session
	Organization string `json:"organization"`
}

func SessionFile() (string, error) {
	if path := os.Getenv(SessionFileEnv); path != "" {
		return path, nil
	}
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "holdfast", "session.json"), err
}

func SaveSession(s SavedSession) error {
	path, err := SessionFile()
	if err != nil {
		return err
	}
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	// Remove any old file first, because WriteFile applies mode 0600 only to new files.
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

// Session returns the session saved by "holdfast login", or one that has the API key of the environment. It returns
// nil if there is none, or if the command must connect straight to the cluster (a.ConnectDirectly).
func (a *App) Session() (*SavedSession, error) {
	key := os.Getenv(APIKeyEnv)
	site := os.Getenv(SiteEnv)
	if key != "" && !a.ConnectDirectly {
		organization, _, ok := apikey.Parse(key)
		if !ok || site == "" {
			return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "login", Field: APIKeyEnv,
				Message: "it must be a key of \"holdfast api-key create\", and " + SiteEnv + " the URL of its site"}
		}
		return &SavedSession{Session: login.Session{Site: site, Session: key}, Organization: organization}, nil
	}
	path, err := SessionFile()
	if a.ConnectDirectly || err != nil { // an error means that there is no home folder, and so no saved session
		return nil, nil
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var s SavedSession
	if err := json.Unmarshal(text, &s); err != nil {
		return nil, fmt.Errorf("%s is damaged; delete it with: holdfast logout", path)
	}
	if time.Now().UnixMilli() >= s.ExpiresMs {
		return nil, &holdfast.Error{Kind: holdfast.Denied, Op: "login",
			Message: "your session has expired; sign in again with: holdfast login " + s.Site}
	}
	return &s, nil
}
