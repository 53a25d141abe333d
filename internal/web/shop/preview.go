package shop

import (
	"io"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// PreviewEvent writes an event's page as buyers get it, even for a draft. The dashboard has checked who is asking.
// image is the URL at which that person can load the event's image.
func (s *Service) PreviewEvent(r *server.Request, e view.Event, image string) error {
	r.Event = eventcache.Snapshot(e, s.cfg.Now())
	p := r.NewPage()
	p.Frame.Languages = nil
	p.Frame.Embeddable = false
	p.Policy.Ancestors = nil
	p.Frame.Notice = &page.Notice{Text: "This is a preview. Its buttons and links work once the event is published."}
	v := s.completeEventView(p, s.personalEventView(p), p.Frame)
	if v.Event.Image != nil {
		v.Event.Image.URL = image
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Event(w, v) })
}
