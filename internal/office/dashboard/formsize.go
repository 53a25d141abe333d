package dashboard

import (
	"errors"
	"fmt"
	"mime/multipart"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file reads the bodies of forms, and answers 413 to those that are too large.

// The size limits that the server must apply to the dashboard's requests.
const (
	UploadBytesMax = 24 << 20 // for UploadPatterns
	FormBytesMax   = 64 << 10 // has room for the longest email to ticket holders, in any script and URL-encoded
)

const (
	// heldPerBodyByte is the memory for a byte of a form: the growing buffer, the file in it, and a copy.
	heldPerBodyByte = 4
	uploadTimeout   = 3 * time.Minute
)

var editorPath = regexp.MustCompile(`^/(new|organization|bank/import|events/[^/]+/edit)(/|$)`)

// isUpload reports whether the route is a form of the editor, of the organization, or for a bank statement.
func (r route) isUpload() bool {
	path, isPost := strings.CutPrefix(r.pattern, "POST ")
	return isPost && editorPath.MatchString(path)
}

// UploadPatterns returns those of Patterns whose forms may have files. The server must not read their bodies in advance:
// the dashboard does that once it knows the sender.
func UploadPatterns() (all []string) {
	for _, r := range new(Dashboard).routes() {
		if r.isUpload() {
			all = append(all, r.pattern)
		}
	}
	return all
}

// receive parses a form of the editor. It returns the function that gives its memory back to the budget.
func (req *request) receive() (free func(), err error) {
	size := int64(UploadBytesMax)
	if req.ContentLength >= 0 {
		size = min(size, req.ContentLength)
	}
	if free, err = req.d.Budget.Begin(req.Context(), req.party(), budget.Upload, size*heldPerBodyByte); err != nil {
		return nil, err
	}
	control := http.NewResponseController(req.w)
	deadline := time.Now().Add(uploadTimeout)
	// Else the usual ones stay.
	_ = control.SetReadDeadline(deadline)
	_ = control.SetWriteDeadline(deadline.Add(time.Minute))
	if err = req.ParseForm(); err == nil {
		err = req.ParseMultipartForm(UploadBytesMax)
	}
	if err == nil || errors.Is(err, http.ErrNotMultipart) {
		return free, nil
	}
	free()
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return nil, apierror.New(http.StatusRequestEntityTooLarge, "too_large", fmt.Sprintf(
			"the files have more than %d MB; nothing was changed: go back, and choose smaller ones",
			UploadBytesMax>>20))
	}
	if errors.Is(err, multipart.ErrMessageTooLarge) { // go.mod has the limit of its parts
		return nil, apierror.New(http.StatusRequestEntityTooLarge, "too_large",
			"the form has too many fields; nothing was changed: make this change in the event file")
	}
	return nil, apierror.Invalid("form", "the upload was incomplete; nothing was changed: go back, and send it again")
}

var errFormSize = apierror.New(http.StatusRequestEntityTooLarge, "too_large",
	fmt.Sprintf("the form has more than %d KB; nothing was changed: go back, and shorten it", FormBytesMax>>10))

// isFormTooLarge parses a form that is no upload. One that is too large has no values, so it would seem to have expired.
func (req *request) isFormTooLarge() bool {
	err := errors.Join(req.ParseForm(), req.ParseMultipartForm(FormBytesMax))
	_, isTooLarge := errors.AsType[*http.MaxBytesError](err)
	return isTooLarge
}
