package operate

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/join"
	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
)

// A command that accepts its flags goes on, and fails at its next step.
func TestLimitsOfFlags(t *testing.T) {
	a := &app{&cli.App{Console: &console.Console{Out: io.Discard, Err: io.Discard}}}
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	dir := servedir.Dir(t.TempDir())
	if err := dir.Save(servedir.State{}); err != nil {
		t.Fatal(err)
	}
	// So many days would overflow a time.Duration.
	forEver := fmt.Sprint("s3:// --personal-days 200000 --recipient ", key.Recipient(), " --every ")
	const longest = cli.DaysMax * 24 * time.Hour
	for _, c := range []struct {
		command    *cobra.Command
		args, want string
	}{
		{a.clusterToken(), fmt.Sprint("--valid ", join.TokenLifeMax), "has no CA"},
		{a.clusterToken(), fmt.Sprint("--valid ", join.TokenLifeMax+1), "--valid must be positive, and at most 24h"},
		{a.backupCreate(), fmt.Sprint(forEver, longest-1), "s3://"},
		{a.backupCreate(), fmt.Sprint(forEver, longest), "shorter than --personal-days"},
	} {
		c.command.Flags().String("data-dir", string(dir), "")
		c.command.SetArgs(strings.Fields(c.args))
		c.command.SetOut(io.Discard)
		c.command.SetErr(io.Discard)
		if err := c.command.ExecuteContext(t.Context()); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v, want %q", c.args, err, c.want)
		}
	}
}

func TestABundleGetsAFileWholeOrNotAtAll(t *testing.T) {
	zeros := make([]byte, fileBytesMax+1)
	files := http.NewFileTransportFS(fstest.MapFS{"largest": {Data: zeros[1:]}, "larger": {Data: zeros}})
	if got, err := fetch(t.Context(), files, "file:///largest"); err != nil || len(got) != fileBytesMax {
		t.Errorf("got %d of %d bytes: %v", len(got), fileBytesMax, err)
	}
	if _, err := fetch(t.Context(), files, "file:///larger"); !strings.Contains(fmt.Sprint(err), "too large") {
		t.Errorf("one byte more: %v, want that it is too large", err)
	}
}
