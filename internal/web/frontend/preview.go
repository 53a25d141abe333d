package frontend

import (
	"io"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// previewEvent writes an event's page as buyers get it, even for a draft. The dashboard has checked who is asking.
// picture is the address at which that person can load the event's picture.
func (s *Server) previewEvent(w http.ResponseWriter, from *http.Request, e view.Event, picture string) error {
	r := s.newRequest(w, from)
	r.event = eventcache.Snapshot(e, s.now())
	r.event.Challenger = s.challenger(e.ID)
	p := s.pageRequest(r)
	p.frame.Languages, p.frame.Embeddable, p.policy.Ancestors = nil, false, nil
	p.frame.Notice = &page.Notice{Text: "This is a preview. Its buttons and links work once the event is published."}
	v := p.completeEventView(p.personalEventView(), p.frame)
	if v.Event.Picture != nil {
		v.Event.Picture.URL = picture
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Event(w, v) })
}
