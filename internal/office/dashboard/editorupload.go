package dashboard

import (
	"encoding/base64"
	"html/template"
	"io"
	"mime/multipart"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file reads the files in the editor's forms. Files stay in memory.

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
	keptImage     = "kept_image"
	keptDateImage = "kept_date_image" // repeats
	keptPlan      = "kept_plan"
)

func (req *request) kept(input string) []byte {
	if data, ok := req.d.verify(hashdomain.KeptUpload, req.PostFormValue(input), []byte(input)); ok && len(data) > 0 {
		return data
	}
	return nil
}

func (req *request) keep(input string, data []byte) string {
	if data == nil {
		return ""
	}
	return req.d.sign(hashdomain.KeptUpload, data, []byte(input))
}

// planEncoding is the input beside that of a seating plan.
const planEncoding = "encoding"

// readUploads converts the form's image and seating plan.
func (e *editor) readUploads(req *request) {
	e.Image = req.kept(keptImage)
	e.Plan = req.kept(keptPlan)
	if req.PostForm.Has(e.ImageInput() + ".remove") {
		e.Image = nil
	}
	if files := req.uploaded(e.ImageInput()); len(files) > 0 {
		data, err := contentOf(files[0])
		if err == nil {
			e.Image, err = req.fit(data)
		}
		if err != nil {
			e.Fail(e.ImageInput(), messageOf(err))
		}
	}
	if files := req.uploaded(eventform.PlanKey); len(files) > 0 {
		data, err := contentOf(files[0])
		if err == nil {
			err = req.compute(budget.File, venue.ConvertBytes(data), func() (err error) {
				e.Plan, e.surprises, err = venue.Convert(venue.FormatOf(files[0].Filename), data, req.PostFormValue(planEncoding))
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
	if req.PathValue("step") == eventform.OneDate.Path {
		return req.storedImageURL(req.Event.Spec.Details.DateImage)
	}
	return req.storedImageURL(req.Event.Spec.Details.Image)
}

// storedImageURL returns where the event's own image or its show's is, or "" for no image.
func (req *request) storedImageURL(image eventspec.Image) template.URL {
	if image.Width == 0 {
		return ""
	}
	return template.URL(req.Base() + "/image?v=" + eventinfo.ImageVersion(image))
}

func dataURL(kind string, data []byte) template.URL {
	return template.URL("data:" + kind + ";base64," + base64.StdEncoding.EncodeToString(data))
}
