package dashboard

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/memfolder"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file lets an owner download an event's file, edit it as text, and upload one.

// filePage is the data of the page with an event file.
type filePage struct {
	Text          string
	Version       uint32 // of the event that the text began as
	NewImage      string
	NewDateImages []string
	Mistakes      []eventform.Mistake
	Review        *review
}

func (p *filePage) fail(format string, args ...any) {
	p.Mistakes = append(p.Mistakes, eventform.Mistake{Text: fmt.Sprintf(format, args...)})
}

func (p *filePage) failWith(req *request, err error) {
	field, message := req.objection(err)
	p.fail("%s", strings.TrimPrefix(field+": "+message, ": "))
}

// read parses the submitted text, or the uploaded event file. That can refer only to the files uploaded with it.
func (p *filePage) read(req *request) (file eventfile.File, ok bool) {
	const filesMax = 12 // the event, its description, its plan, and images
	if req.PostForm.Has("text") {
		p.Text = strings.ReplaceAll(req.PostFormValue("text"), "\r\n", "\n")
	}
	uploads := req.uploaded("files")
	folder := memfolder.Folder{}
	if len(uploads) > filesMax {
		p.fail("choose at most %d files", filesMax)
		return file, false
	}
	for _, upload := range uploads {
		data, err := contentOf(upload)
		switch extension := strings.ToLower(path.Ext(upload.Filename)); {
		case err != nil:
		case slices.Contains([]string{".jpg", ".jpeg", ".png", ".webp"}, extension):
			data, err = req.fit(data)
		case len(data) > eventfile.BytesMax:
			err = fmt.Errorf("it has more than %d MB", eventfile.BytesMax>>20)
		case strings.HasPrefix(http.DetectContentType(data), "image/"):
			err = errors.New("the name of an image ends in .jpg, .png or .webp")
		case extension != ".md":
			err = req.compute(budget.File, eventfile.ParseBytes(data), func() error {
				if len(uploads) == 1 || eventfile.LooksLikeEvent(data) {
					p.Text = strings.ToValidUTF8(string(data), "?")
				}
				return nil
			})
		}
		if err != nil {
			p.fail("%s: %s", upload.Filename, messageOf(err))
		}
		folder[upload.Filename] = data
	}
	if p.Mistakes != nil {
		return file, false
	}
	text := []byte(p.Text)
	needed := eventfile.ParseBytes(text) + operation.FolderBytes(folder)
	done, err := req.d.Budget.Begin(req.Context(), req.party(), budget.File, needed)
	if err != nil {
		p.fail("%s", messageOf(err))
		return file, false
	}
	defer done()
	file, err = eventfile.Sources{Folder: folder, Venues: req.savedVenues}.Parse("the file", text)
	for _, e := range eventfile.Errors(err) {
		p.fail("%s, line %d: %s: %s", e.File, e.Line, e.Field, e.Message)
	}
	if err != nil && p.Mistakes == nil {
		p.fail("%v", cmp.Or(errors.Unwrap(err), err))
	}
	if err == nil && len(uploads) > 1 { // from now on, the text must do without the other files
		text, _ := file.Format()
		p.Text = string(text)
	}
	if kept := req.kept(keptImage); file.Image == nil && sha256.Sum256(kept) == file.Spec.Details.Image.Hash {
		file.Image = kept
	}
	p.NewImage = req.keep(keptImage, file.Image)
	kept := req.PostForm[keptDateImage]
	for _, signed := range kept[:min(len(kept), filesMax)] {
		data, _ := req.d.verify(hashdomain.KeptUpload, signed, []byte(keptDateImage))
		hash := sha256.Sum256(data)
		if len(uploads) == 0 && slices.ContainsFunc(file.Dates, func(d eventspec.Date) bool { return d.Image.Hash == hash }) {
			file.DateImages = append(file.DateImages, data)
		}
	}
	for _, data := range file.DateImages {
		p.NewDateImages = append(p.NewDateImages, req.keep(keptDateImage, data))
	}
	return file, err == nil
}

func (d *Dashboard) editFile(req *request) error {
	exported, err := organizer.ExportEvent.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	page := &filePage{Text: exported.File, Version: exported.Version}
	if req.Method == http.MethodPost && page.submit(req) {
		return req.redirectWithSuccess("/edit/file", "The event now matches the file.")
	}
	return req.renderForm("file", page, page.Mistakes != nil)
}

// submit reports whether the submitted file was applied.
func (p *filePage) submit(req *request) bool {
	file, ok := p.read(req)
	file.Spec.Organization = cmp.Or(file.Spec.Organization, req.User.Organization)
	given := file.Spec.Name
	name := req.Event.Name
	if len(file.Dates) > 0 {
		given = file.Spec.ShowName()
		name = req.Event.Spec.ShowName()
	}
	if ok && (given != name || file.Spec.Organization != req.User.Organization) {
		p.fail("the name and the organization cannot change: they are %s and %s", name, req.User.Organization)
	}
	if loaded := req.PostFormValue("version"); loaded != "" && loaded != strconv.Itoa(int(p.Version)) {
		p.fail(
			"a colleague has changed the event since you opened this page; review again to see what your file would undo")
	}
	if p.Mistakes != nil {
		return false
	}
	var err error
	if p.Review, err = req.apply(file, 0, true); err != nil {
		p.failWith(req, err)
	}
	return err == nil && p.Review == nil
}

func (d *Dashboard) newFromFile(req *request) error {
	page := &filePage{}
	if req.Method == http.MethodPost {
		if file, ok := page.read(req); ok {
			err := d.create(req, file, false)
			if err == nil {
				return req.redirectWithSuccess("/edit/publish", "The draft is created. Only your team can see it.")
			}
			page.failWith(req, err)
		}
	}
	return req.renderForm("file", page, page.Mistakes != nil)
}

func (d *Dashboard) downloadEventFile(req *request) error {
	exported, err := organizer.ExportEvent.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	req.w.Header().Set("Content-Type", "application/yaml")
	req.w.Header().Set("Content-Disposition", "attachment; filename="+req.Event.Name+".yaml")
	_, _ = io.WriteString(req.w, exported.File) // fails only if the browser has disconnected
	return nil
}
