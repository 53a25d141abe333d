package dashboard

import (
	"encoding/base64"
	"errors"
	"fmt"
	"html/template"
	"io"
	"mime/multipart"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/process/budget"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file receives the editor's forms, which may be large, and the files in them. Files stay in memory.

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

var editorPath = regexp.MustCompile(`^/(new|organization|events/[^/]+/edit)(/|$)`)

// isUpload reports whether the route is a form of the editor or of the organization.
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

// uploaded returns the files of an input.
func (req *request) uploaded(input string) []*multipart.FileHeader {
	if req.MultipartForm == nil {
		return nil
	}
	return req.MultipartForm.File[input]
}

func contentOf(file *multipart.FileHeader) ([]byte, error) {
	opened, err := file.Open()
	if err != nil {
		return nil, err
	}
	defer opened.Close()
	return io.ReadAll(opened)
}

// A browser empties a file input when the form is shown again. So a converted file travels on in a hidden input, signed
// so that it need not be converted again.
const (
	keptImage = "kept_image"
	keptPlan  = "kept_plan"
)

func (req *request) kept(input string) []byte {
	if data, ok := req.d.verify(input, req.PostFormValue(input)); ok && len(data) > 0 {
		return data
	}
	return nil
}

func (req *request) keep(input string, data []byte) string {
	if data == nil {
		return ""
	}
	return req.d.sign(input, data)
}

// readUploads converts the form's image and seating plan.
func (e *editor) readUploads(req *request) {
	e.Image = req.kept(keptImage)
	e.Plan = req.kept(keptPlan)
	if req.PostForm.Has("image.remove") {
		e.Image = nil
	}
	if files := req.uploaded("image"); len(files) > 0 {
		data, err := contentOf(files[0])
		if err == nil {
			e.Image, err = req.fit(data)
		}
		if err != nil {
			e.Fail("image", messageOf(err))
		}
	}
	if files := req.uploaded(eventform.PlanKey); len(files) > 0 {
		data, err := contentOf(files[0])
		if err == nil {
			err = req.compute(budget.File, venue.ConvertBytes(data), func() (err error) {
				e.Plan, e.surprises, err = venue.Convert(venue.FormatOf(files[0].Filename), data)
				return err
			})
		}
		if err != nil {
			e.Fail(eventform.PlanKey, messageOf(err))
		}
	}
	e.NewImage = req.keep(keptImage, e.Image)
	e.NewPlan = req.keep(keptPlan, e.Plan)
}

// ImageURL returns where the image of a form is, or "" if it has none.
func (req *request) ImageURL(unsaved []byte) template.URL {
	if unsaved != nil {
		return dataURL("image/jpeg", unsaved)
	}
	if image := req.Event.Spec.Details.Image; image.Width > 0 {
		return template.URL(fmt.Sprintf("%s/image?v=%x", req.Base(), image.Hash[:6]))
	}
	return ""
}

func dataURL(kind string, data []byte) template.URL {
	return template.URL("data:" + kind + ";base64," + base64.StdEncoding.EncodeToString(data))
}
