package clustersecret

import (
	"encoding/binary"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// This file makes and checks the links with which staff look at an order's page. Such a link only shows: it gives no
// ticket code, and changes nothing. Its purpose differs from that of a buyer's token, so VerifyOrderToken refuses it.

// StaffLinkLife is how long a link of StaffOrderPath works.
const StaffLinkLife = 15 * time.Minute

// ErrStaffLinkExpired is the error of a link of StaffOrderPath that is too old.
var ErrStaffLinkExpired = apierror.New(http.StatusGone, "link_expired",
	"this link for staff worked for 15 minutes; open the order in the dashboard again").
	WithSubcode("staff_link_expired")

// StaffOrderPath returns the path, with its token, at which staff see an order's page from now on for StaffLinkLife.
// The token's layout is: expiry uint64 | MAC.
func (s *Secrets) StaffOrderPath(id holdfast.OrderID, now time.Time) string {
	until := binary.LittleEndian.AppendUint64(nil, uint64(now.Add(StaffLinkLife).Unix()))
	token := s.Keys(forOrderLinks, id.Event()).Append(until, []byte(staffPurpose(id)), until)
	return OrderPagePath(id, b64.EncodeToString(token))
}

// VerifyStaffToken checks the token of such a link. It returns ErrLinkMissing if the token is forged or of another
// kind, and ErrStaffLinkExpired if it is too old.
func (s *Secrets) VerifyStaffToken(token string, id holdfast.OrderID, now time.Time) error {
	raw, _ := b64.DecodeString(token) // what is not base64 has no valid MAC
	until, ok := s.Keys(forOrderLinks, id.Event()).Cut(raw, staffPurpose(id))
	switch {
	case !ok || len(until) != 8:
		return ErrLinkMissing
	case now.Unix() >= int64(binary.LittleEndian.Uint64(until)):
		return ErrStaffLinkExpired
	}
	return nil
}

func staffPurpose(id holdfast.OrderID) string { return "staff order link " + id.String() + "\x00" }
