package shop

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/input/photo"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// imageFile serves an event's image, or the copy whose width is in the parameter w. Without such a copy it serves the
// original, which caches may then not store. The parameter v tells the image of a show from that of its date.
func (s *Service) imageFile(r *server.Request) error {
	spec := r.Event.Spec()
	load := r.Event.Image
	if details := &spec.Details; details.Poster() != details.Image && r.FormValue("v") == eventinfo.ImageVersion(details.Image) {
		spec = new(spec.WithShowTexts())
		load = r.Event.ShowImage
	}
	image, hash, err := load(r.Context(), s.cfg.Client)
	if err != nil {
		return err
	}
	// Never serve an upload that is not an image. This is a safeguard: uploads are validated too.
	if !strings.HasPrefix(http.DetectContentType(image), "image/") {
		return apierror.NotFound("image")
	}
	permanentURL := eventinfo.ImagePath(spec)
	if width, _ := strconv.Atoi(r.FormValue("w")); slices.Contains(page.ImageWidths, width) {
		scaled := r.Event.ScaledImage(hash, width, func() []byte { return scaleInTurn(r, image, width) })
		if scaled != nil {
			image = scaled
			permanentURL += fmt.Sprint("&w=", width)
		}
	}
	if hash == spec.Details.Poster().Hash && r.RequestURI == permanentURL {
		httpcache.Share(r.Writer.Header(), httpcache.Forever)
	}
	return r.Bytes(http.StatusOK, http.DetectContentType(image), image)
}

// scaleInTurn returns nil if the budget refuses the work.
func scaleInTurn(r *server.Request, image []byte, width int) (scaled []byte) {
	_ = r.InTurnWithMemory(budget.Image, photo.FitBytes(image), func() error {
		scaled = photo.Scale(image, width)
		return nil
	})
	return scaled
}
