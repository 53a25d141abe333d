package operation

import (
	"fmt"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func init() {
	handle(organizer.ListEventAudit, func(c *Call, in *organizer.EventListRequest) (organizer.AuditList, error) {
		return c.auditPage(c.Event.EventRef, in.Cursor, in.Limit)
	})
	handle(organizer.ListAudit, func(c *Call, in *organizer.ListRequest) (organizer.AuditList, error) {
		return c.auditPage(holdfast.EventRef{}, in.Cursor, in.Limit)
	})
}

// auditPage has cursors of a time and a count of the records at that time. Log indexes change when an event moves.
func (c *Call) auditPage(event holdfast.EventRef, cursor string, limit int) (organizer.AuditList, error) {
	own := func(yield func(plumbing.AuditRecord, error) bool) {
		for r, err := range plumbing.Of(c.Client).Audit(c, event) {
			if (err != nil || c.Event != nil || c.owns(command.OrganizationOf(r.Command))) && !yield(r, err) {
				return
			}
		}
	}
	var lastMs, count int64
	records, paging, err := pageOf(own, cursor, limit, timeCursor, func(r plumbing.AuditRecord) string {
		if count++; r.Time.UnixMilli() != lastMs {
			lastMs, count = r.Time.UnixMilli(), 0
		}
		return fmt.Sprintf("%013d.%05d", lastMs, count)
	})
	list := organizer.AuditList{Items: make([]organizer.AuditRecord, len(records)), Paging: paging}
	for i := 0; err == nil && i < len(records); i++ {
		list.Items[i], err = NewAuditRecord(records[i])
	}
	return list, err
}

// owns reports whether the caller may see what belongs to an organization. The nodes check that too, unless the cluster
// has no certificates.
func (c *Call) owns(organization string) bool {
	return c.User.Organization == "" || c.User.Organization == organization
}

// NewAuditRecord returns the JSON form of an audit record.
func NewAuditRecord(r plumbing.AuditRecord) (out organizer.AuditRecord, err error) {
	out = organizer.AuditRecord{
		Time:     r.Time.UTC(),
		Author:   apikey.AuthorLabel(r.Author),
		Action:   r.Command.Head().Kind.String(),
		Outcome:  r.Outcome.String(),
		LogIndex: r.LogPosition.Index,
	}
	if out.After, err = describeChange(r.Command); err == nil && r.Before != nil {
		out.Before, err = describeChange(r.Before)
	}
	return out, err
}

// describeChange returns the values that a command sets, in the form that people know from event files and flags.
func describeChange(c command.Command) (map[string]any, error) {
	shown := map[string]any{}
	for name, value := range command.AuditValues(c) {
		switch v := value.(type) {
		case eventspec.Spec:
			text, err := eventfile.Format(&v)
			if err == nil {
				err = yaml.Unmarshal(text, &shown)
			}
			if err != nil {
				return nil, err
			}
			if v.Status != eventspec.StatusUnset {
				shown["stage"] = v.Status.String()
			}
		case string:
			shown[name] = apikey.Label(v)
		case holdfast.Money:
			shown[name] = v.Decimal() + " " + strings.ToUpper(string(v.Currency))
		case holdfast.HoldID: // staff see a hold only once it is an order
			shown[name] = v.Order().String()
		case []holdfast.SeatIndex, holdfast.ShardID:
			shown[name] = v
		case fmt.Stringer:
			shown[name] = v.String()
		default:
			if shown[name] = v; reflect.TypeOf(v).Kind() == reflect.Slice { // such as the hashes of access codes
				shown[name] = reflect.ValueOf(v).Len()
			}
		}
	}
	return shown, nil
}
