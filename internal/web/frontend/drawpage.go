package frontend

import (
	"encoding/hex"
	"io"
	"net/http"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// drawCaveats lists what the public record of the waiting room's lottery does not prove. Pages show these caveats with
// the record.
var drawCaveats = []string{
	locale.Message(
		"One person with many devices can have many entries, if the event requires no sign-in: the draw is fair between entries.",
	),
	locale.Message("Without public randomness, the organizer is trusted not to have joined last with a chosen key."),
	locale.Message(
		"People who joined after the draw are in the order in which they reached the shop. The record does not show how long that took for each.",
	),
}

func (s *Server) drawPage(p *pageRequest) error {
	d := p.drawFacts()
	if d == nil {
		return apierror.NotFound("draw: this event has not published a commitment")
	}
	v := page.DrawView{
		Frame:     p.frame,
		Event:     p.eventHead(),
		Draw:      *d,
		RecordURL: "/api/v1/events/" + p.event.Ref.Name + "/draw",
	}
	if d.Drawn {
		v.RecordURL += "?commitment=" + d.Commit
	}
	for _, limit := range drawCaveats {
		v.Limits = append(v.Limits, p.locale.Text(limit))
	}
	if entry, ok := p.ownEntry(); ok {
		v.Own = &page.OwnEntry{
			Number: uint32(entry.token.Number),
			Key:    hex.EncodeToString(entry.token.Key[:]),
			Path:   hexHashes(entry.token.Proof),
		}
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Draw(w, v) })
}
