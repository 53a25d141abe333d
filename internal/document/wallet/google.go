package wallet

import (
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
)

// This file follows Google's "Wallet API" documentation: a link has a signed JWT with a class, which is the event, and
// an object, which is the ticket. Google creates them when the link is first opened.

const (
	googleSaveURL = "https://pay.google.com/gp/v/save/"
	// googleTokenMax is the length of a JWT that Google calls safe.
	googleTokenMax = 1800
)

type googleIssuer struct {
	id, account string
	key         *rsa.PrivateKey
}

func readGoogle(issuerID, keyFile string) (*googleIssuer, error) {
	if issuerID == "" || strings.Trim(issuerID, "0123456789") != "" {
		return nil, errors.New("google.issuer_id: give the number from the Google Pay & Wallet Console")
	}
	raw, err := secretfile.ReadPrivate(keyFile)
	if err != nil {
		return nil, fmt.Errorf("google.key_file: %w", err)
	}
	var file struct {
		Account string `json:"client_email"`
		Key     string `json:"private_key"`
	}
	g := &googleIssuer{id: issuerID}
	if err = json.Unmarshal(raw, &file); err == nil {
		g.key, err = jwt.ParseRSAPrivateKeyFromPEM([]byte(file.Key))
	}
	g.account = file.Account
	if err != nil || g.account == "" { // err may quote the file
		return nil, errors.New("google.key_file: not the JSON key of a service account")
	}
	return g, nil
}

// link returns the URL that saves a ticket. It shortens the texts until the token is short enough, or they are
// as short as they may be.
func (g *googleIssuer) link(set ticket.Set, t ticket.Printable, l *locale.Locale, now time.Time) ([]byte, error) {
	const textBytesMin = 16
	for textBytes := 128; ; textBytes -= 8 {
		token := jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.MapClaims{
			"iss": g.account, "aud": "google", "typ": "savetowallet", "iat": now.Unix(),
			"payload": g.describe(set, t, l, textBytes),
		})
		unsigned, err := token.SigningString()
		if err != nil {
			return nil, err
		}
		if len(unsigned)+1+(g.key.Size()*4+2)/3 <= googleTokenMax || textBytes <= textBytesMin {
			signed, err := token.SignedString(g.key)
			return []byte(googleSaveURL + signed), err
		}
	}
}

// describe returns the class and the object of a ticket. Texts other than the row and the seat are cut at textBytes.
func (g *googleIssuer) describe(set ticket.Set, t ticket.Printable, l *locale.Locale, textBytes int) object {
	cut := func(text string) string {
		if len(text) <= textBytes {
			return text
		}
		return strings.ToValidUTF8(text[:textBytes], "") + "…"
	}
	localized := func(text string) object { return object{"defaultValue": object{"language": l.Tag, "value": text}} }
	details := &set.Spec.Details
	class := object{
		"issuerName":   cut(organizer(set)),
		"reviewStatus": "UNDER_REVIEW",
		"eventName":    localized(cut(eventinfo.Title(set.Spec))),
	}
	// Google requires both texts of a venue. It is left out before the other texts become useless.
	if venue := details.Venue; venue.Name != "" && venue.Address != "" && textBytes >= 32 {
		class["venue"] = object{"name": localized(cut(venue.Name)), "address": localized(cut(venue.Address))}
	}
	if details.Starts.IsSet() {
		class["dateTime"] = object{
			"start": eventinfo.VenueTime(details.Starts, set.Spec.TimeZone.Name).Format(time.RFC3339),
		}
	}
	seat := object{}
	for _, f := range t.SeatFields(l) {
		if f.Key == "section" {
			f.Value = cut(f.Value)
		}
		seat[f.Key] = localized(f.Value)
	}
	pass := object{
		"classId":  g.setID(class),
		"state":    "ACTIVE",
		"barcode":  object{"type": "QR_CODE", "value": t.Code, "alternateText": t.Name},
		"seatInfo": seat,
	}
	if t.Holder != "" {
		pass["ticketHolderName"] = cut(t.Holder)
	}
	if t.Extra {
		pass["ticketType"] = localized(t.SeatFields(l)[0].Label)
	} else if t.PriceType != "" {
		pass["ticketType"] = localized(cut(t.PriceType))
	}
	g.setID(pass)
	return object{"eventTicketClasses": []object{class}, "eventTicketObjects": []object{pass}}
}

// setID names a class or an object by its content. Google keeps what it first saw under an id, so a new date or seat
// needs a new id.
func (g *googleIssuer) setID(o object) string {
	content, _ := json.Marshal(o) // it has only maps and strings
	sum := sha256.Sum256(content)
	id := g.id + "." + base64.RawURLEncoding.EncodeToString(sum[:12])
	o["id"] = id
	return id
}
