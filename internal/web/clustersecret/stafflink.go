package clustersecret

import (
	"encoding/binary"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file makes and checks the links with which staff look at an order's page. Such a link only shows, and
// changes nothing. Its domain differs from that of a buyer's token, so VerifyOrderToken refuses it.

// StaffLinkLife is how long a link of StaffOrderPath works.
const StaffLinkLife = 15 * time.Minute

// ErrStaffLinkExpired is the error of a link of StaffOrderPath that is too old.
var ErrStaffLinkExpired = apierror.New(http.StatusGone, "link_expired",
	"this link for staff worked for 15 minutes; open the order in the dashboard again").
	WithSubcode("staff_link_expired")

// StaffLink says what a link of StaffOrderPath shows.
type StaffLink struct {
	Order         holdfast.OrderID
	TicketVersion uint16 // of the order; the link ends when that changes
	// GivenOut is zero, or the ticket.Set.Fingerprint of the tickets that were just given out, which the order's history
	// records. The link shows codes only while the order has exactly those.
	GivenOut [16]byte
}

const staffTokenBytes = 8 + 2 + 16

// StaffOrderPath returns the path, with its token, at which staff see an order's page from now on for StaffLinkLife.
// The token's layout is: expiry uint64 | ticket version uint16 | given out [16]byte | MAC.
func (s *Secrets) StaffOrderPath(link StaffLink, now time.Time) string {
	head := binary.LittleEndian.AppendUint64(nil, uint64(now.Add(StaffLinkLife).Unix()))
	head = binary.LittleEndian.AppendUint16(head, link.TicketVersion)
	head = append(head, link.GivenOut[:]...)
	token := s.linkKeys(link.Order.Event()).Append(head, hashdomain.StaffOrderLink, head, link.Order[:])
	return OrderPagePath(link.Order, b64.EncodeToString(token))
}

// VerifyStaffToken checks the token of such a link. It returns ErrLinkMissing if the token is forged or of another
// kind, and ErrStaffLinkExpired if it is too old. The caller compares the ticket version with the order's.
func (s *Secrets) VerifyStaffToken(token string, id holdfast.OrderID, now time.Time) (StaffLink, error) {
	raw, _ := b64.DecodeString(token) // what is not base64 has no valid MAC
	head, ok := s.linkKeys(id.Event()).Cut(raw, hashdomain.StaffOrderLink, id[:])
	switch {
	case !ok || len(head) != staffTokenBytes:
		return StaffLink{}, ErrLinkMissing
	case now.Unix() >= int64(binary.LittleEndian.Uint64(head)):
		return StaffLink{}, ErrStaffLinkExpired
	}
	return StaffLink{Order: id, TicketVersion: binary.LittleEndian.Uint16(head[8:]), GivenOut: [16]byte(head[10:])}, nil
}
