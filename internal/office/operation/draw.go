package operation

import (
	"encoding/json"
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() { handle(organizer.GetDrawRecord, getDrawRecord) }

func getDrawRecord(c *Call, _ *organizer.EventRef) (organizer.File, error) {
	pages, err := conn.AllPages(c, c.Client, c.Event.EventRef, query.DrawRecord, query.None{})
	if err != nil {
		return organizer.File{}, err
	}
	record := &pages[0]
	for _, page := range pages[1:] {
		record.Batches = append(record.Batches, page.Batches...)
	}
	write := func(w io.Writer) error {
		out := json.NewEncoder(w)
		out.SetIndent("", "  ")
		return out.Encode(record)
	}
	return organizer.File{Name: c.Event.Name + "-draw.json", ContentType: "application/json", Write: write}, nil
}
