package mail

import (
	"bufio"
	"encoding/base64"
	"encoding/binary"
	"io"
	"mime"
	"mime/multipart"
	"net/textproto"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/mac"
)

// This file reads delivery status notifications (RFC 3464 and 6533). They quote the header of the email that has failed, so a
// signed field there names its order. The envelope sender and the Message-ID would not do: hosted servers replace them.

const (
	bounceHeader = "X-Holdfast-Ref"
	tokenLife    = 14 * 24 * time.Hour // email servers usually give up after five days
)

// Origin identifies an email to the buyer of an order.
type Origin struct {
	Order    holdfast.OrderID
	Round    uint16 // see holdfast.Order.EmailRound
	Reason   holdfast.NotificationReason
	SentUnix uint32
}

// Token returns the value for Message.BounceToken. It allows nothing but to report that this email has failed.
func (o Origin) Token(keys mac.Keys) string {
	body, _ := binary.Append(nil, binary.BigEndian, o) // it has a fixed size
	return base64.RawURLEncoding.EncodeToString(keys.Append(body, hashdomain.BounceToken, body))
}

// Bounce is what a delivery status notification says. Anyone can write one: see Origin.
type Bounce struct {
	Failed bool   // false for a delay or a success
	Status string // of the failure, such as 5.1.1; may be empty
	token  string
}

// Origin returns the email that a bounce is about. ok is false if its token is missing, forged or expired.
func (b Bounce) Origin(keys mac.Keys, now time.Time) (o Origin, ok bool) {
	signed, err := base64.RawURLEncoding.DecodeString(b.token)
	body, ok := keys.Cut(signed, hashdomain.BounceToken)
	if err != nil || !ok {
		return o, false
	}
	_, err = binary.Decode(body, binary.BigEndian, &o)
	return o, err == nil && now.Sub(time.Unix(int64(o.SentUnix), 0)) < tokenLife
}

// ReadBounce reads an email, which may be cut off after the header that it quotes. Anything but a delivery status
// notification gives the zero Bounce. The caller limits the size.
func ReadBounce(email io.Reader) (b Bounce) {
	text := bufio.NewReader(email)
	if start, _ := text.Peek(len("From ")); string(start) == "From " { // a pipe gets the separator of an mbox file
		_, _ = text.ReadString('\n')
	}
	header, _ := textproto.NewReader(text).ReadMIMEHeader()
	mediaType, parameters, _ := mime.ParseMediaType(header.Get("Content-Type"))
	if mediaType != "multipart/report" {
		return b
	}
	parts := multipart.NewReader(text, parameters["boundary"])
	for {
		part, err := parts.NextPart()
		if err != nil {
			return b
		}
		var content io.Reader = part
		if strings.EqualFold(part.Header.Get("Content-Transfer-Encoding"), "base64") {
			content = base64.NewDecoder(base64.StdEncoding, part)
		}
		fields := textproto.NewReader(bufio.NewReader(content))
		switch mediaType, _, _ := mime.ParseMediaType(part.Header.Get("Content-Type")); mediaType {
		case "message/delivery-status", "message/global-delivery-status":
			b.readStatus(fields)
		case "message/rfc822", "text/rfc822-headers", "message/global", "message/global-headers":
			quoted, _ := fields.ReadMIMEHeader()
			b.token = strings.TrimSpace(quoted.Get(bounceHeader))
			return b
		}
	}
}

var statusPattern = regexp.MustCompile(`^[45]\.\d{1,3}\.\d{1,3}`)

// readStatus reads groups of fields: one about the message, and one for each recipient.
func (b *Bounce) readStatus(fields *textproto.Reader) {
	for {
		group, err := fields.ReadMIMEHeader()
		if strings.HasPrefix(strings.ToLower(group.Get("Action")), "failed") {
			b.Failed = true
			b.Status = statusPattern.FindString(group.Get("Status"))
		}
		if err != nil {
			return
		}
	}
}
