package operation

import (
	"context"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
)

// FileTimeMax is the time limit for generating and sending a file.
const FileTimeMax = 30 * time.Minute

// TableFile returns a table as a file in one of the formats of package sheet. name has no extension.
func TableFile(name, format string, t sheet.Table) organizer.File {
	return organizer.File{Name: name + "." + format, ContentType: sheet.ContentTypes[format],
		Write: func(w io.Writer) error { return sheet.Write(w, format, t) }}
}

// SendFile sends a file as a download. If it returns an error, it has written nothing.
func SendFile(ctx context.Context, w http.ResponseWriter, file organizer.File, log *slog.Logger) error {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(FileTimeMax))
	out := attachment{w: w, name: file.Name, contentType: file.ContentType}
	err := file.Write(&out)
	switch {
	case err == nil:
		out.begin() // an empty JSON report writes nothing, but still needs its headers
	case out.begun:
		log.WarnContext(ctx, "a download broke off", "file", file.Name, "err", err)
		panic(http.ErrAbortHandler) // abort so that the browser does not treat the partial file as complete
	}
	return err
}

// An attachment writes a file download to the HTTP response. It sends the download headers only on the first write, so
// that an error before then can still be shown as a page.
type attachment struct {
	w                 http.ResponseWriter
	name, contentType string
	begun             bool
}

func (a *attachment) begin() {
	if !a.begun {
		a.begun = true
		a.w.Header().Set("Content-Type", a.contentType)
		a.w.Header().Set("Content-Disposition",
			mime.FormatMediaType("attachment", map[string]string{"filename": a.name}))
	}
}

func (a *attachment) Write(b []byte) (int, error) {
	a.begin()
	return a.w.Write(b)
}
