package wallet

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"
	oauthjwt "golang.org/x/oauth2/jwt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file follows Google's "Wallet API" documentation. An event is a class, which is created through the API. A ticket
// is an object in a link's signed JWT, and Google creates it when the link is first opened. If the API does not answer,
// the link has the class too.

const (
	googleSaveURL = "https://pay.google.com/gp/v/save/"
	googleAPIURL  = "https://walletobjects.googleapis.com"
	googleScope   = "https://www.googleapis.com/auth/wallet_object.issuer"
	// googleTokenMax is the length of a JWT that Google calls safe.
	googleTokenMax = 1800

	googleTimeout    = 3 * time.Second
	googleRetryAfter = time.Minute
	classKeptFor     = 24 * time.Hour
	classesMax       = 10_000
)

type googleIssuer struct {
	id, account string
	key         *rsa.PrivateKey

	apiURL  string
	api     *http.Client              // signs in as the service account; nil if its key file does not say where
	classes cache.Cache[string, bool] // by id: whether Google has it
}

func readGoogle(s *GoogleSettings) (*googleIssuer, error) {
	if s.IssuerID == "" || strings.Trim(s.IssuerID, "0123456789") != "" {
		return nil, errors.New("google.issuer_id: give the number from the Google Pay & Wallet Console")
	}
	raw, err := secretfile.ReadPrivate(s.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("google.key_file: %w", err)
	}
	var file struct {
		Account  string `json:"client_email"`
		Key      string `json:"private_key"`
		TokenURL string `json:"token_uri"`
	}
	g := &googleIssuer{id: s.IssuerID, apiURL: cmp.Or(s.APIURL, googleAPIURL)}
	g.classes.Max = classesMax
	if err = json.Unmarshal(raw, &file); err == nil {
		g.key, err = jwt.ParseRSAPrivateKeyFromPEM([]byte(file.Key))
	}
	g.account = file.Account
	if err != nil || g.account == "" { // err may quote the file
		return nil, errors.New("google.key_file: not the JSON key of a service account")
	}
	if file.TokenURL != "" {
		signIn := oauthjwt.Config{Email: g.account, PrivateKey: []byte(file.Key), Scopes: []string{googleScope},
			TokenURL: file.TokenURL}
		g.api = signIn.Client(context.WithValue(context.Background(), oauth2.HTTPClient, &http.Client{Timeout: googleTimeout}))
	}
	return g, nil
}

// createClass stores an event's class with Google. After a failure it does nothing for googleRetryAfter.
func (g *googleIssuer) createClass(ctx context.Context, set ticket.Set, l *locale.Locale) error {
	class := g.class(set, l, math.MaxInt)
	failure := make(chan error, 1) // only the caller who has asked Google reports it
	_, err := g.classes.Load(ctx, class["id"].(string), func() (bool, time.Duration, error) {
		if err := g.post(context.WithoutCancel(ctx), class); err != nil {
			failure <- err
			return false, googleRetryAfter, nil
		}
		return true, classKeptFor, nil
	})
	select {
	case err = <-failure:
	default:
	}
	return err
}

func (g *googleIssuer) post(ctx context.Context, class object) error {
	if g.api == nil {
		return errors.New("google.key_file has no token_uri")
	}
	ctx, cancel := context.WithTimeout(ctx, googleTimeout)
	defer cancel()
	body, _ := json.Marshal(class) // it has only maps and strings
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, g.apiURL+"/walletobjects/v1/eventTicketClass",
		bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := g.api.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	// A class is named by its content, so one that exists is the right one.
	if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusConflict {
		return fmt.Errorf("the Wallet API answers %s", response.Status)
	}
	return nil
}

// link returns the URL that saves a ticket. It shortens the texts until the token is short enough, or they are
// as short as they may be.
func (g *googleIssuer) link(set ticket.Set, t ticket.Printable, l *locale.Locale, now time.Time) ([]byte, error) {
	const textBytesMin = 16
	classID := g.class(set, l, math.MaxInt)["id"].(string)
	isStored, _ := g.classes.Get(classID)
	for textBytes := 256; ; textBytes -= 8 {
		payload := object{}
		if !isStored {
			class := g.class(set, l, textBytes)
			classID = class["id"].(string)
			payload["eventTicketClasses"] = []object{class}
		}
		payload["eventTicketObjects"] = []object{g.pass(classID, set, t, l, textBytes)}
		token := jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.MapClaims{
			"iss": g.account, "aud": "google", "typ": "savetowallet", "iat": now.Unix(),
			"payload": payload,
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

func cut(text string, bytesMax int) string {
	if len(text) <= bytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:bytesMax], "") + "…"
}

func localized(text string, l *locale.Locale) object {
	return object{"defaultValue": object{"language": l.Tag, "value": text}}
}

// class describes an event. Its texts are cut at textBytes.
func (g *googleIssuer) class(set ticket.Set, l *locale.Locale, textBytes int) object {
	details := &set.Spec.Details
	class := object{
		"issuerName":   cut(organizer(set, l), textBytes),
		"reviewStatus": "UNDER_REVIEW",
		"eventName":    localized(cut(set.Spec.FullTitle(), textBytes), l),
	}
	if colour := set.Brand.Look(l).Colour; colour != "" {
		class["hexBackgroundColor"] = colour
	}
	// Google requires both texts of a venue. It is left out before the other texts become useless.
	if venue := details.Venue; venue.Name != "" && textBytes >= 32 {
		class["venue"] = object{
			"name":    localized(cut(venue.Name, textBytes), l),
			"address": localized(cut(cmp.Or(venue.Address, venue.Name), textBytes), l),
		}
	}
	times := object{}
	for name, at := range map[string]eventspec.LocalTime{"doorsOpen": details.Doors, "start": details.Starts, "end": details.Ends} {
		if at.IsSet() && !details.Starts.DayOnly { // Google would show a time of day, so the pass has the day as a text
			times[name] = venueTime(at, set.Spec)
		}
	}
	if len(times) > 0 {
		class["dateTime"] = times
	}
	g.setID(class)
	return class
}

// pass describes a ticket. Texts other than the row and the seat are cut at textBytes. It has no validTimeInterval, because
// the event may be postponed.
func (g *googleIssuer) pass(classID string, set ticket.Set, t ticket.Printable, l *locale.Locale, textBytes int) object {
	seat := object{}
	for _, f := range t.SeatFields(l) {
		if f.Key == "section" {
			f.Value = cut(f.Value, textBytes)
		}
		seat[f.Key] = localized(f.Value, l)
	}
	pass := object{
		"classId":  classID,
		"state":    "ACTIVE",
		"barcode":  object{"type": "QR_CODE", "value": t.Code, "alternateText": t.Name},
		"seatInfo": seat,
	}
	if t.Holder != "" {
		pass["ticketHolderName"] = cut(t.Holder, textBytes)
	}
	if t.AddOn {
		pass["ticketType"] = localized(t.SeatFields(l)[0].Label, l)
	} else if kind := strings.Trim(t.Category+", "+t.PriceType, ", "); kind != "" {
		pass["ticketType"] = localized(cut(kind, textBytes), l)
	}
	if t.DayNames != "" {
		pass["textModulesData"] = []object{{"id": "days", "header": l.Text("Days"), "body": cut(t.DayNames, textBytes)}}
	}
	if set.Spec.Details.Starts.DayOnly {
		pass["textModulesData"] = []object{{"id": "date", "header": l.Text("Date"), "body": eventinfo.When(set.Spec, l)}}
	}
	g.setID(pass)
	return pass
}

// setID names a class or an object by its content. Google keeps what it first saw under an id, so a new date or seat
// needs a new id.
func (g *googleIssuer) setID(o object) {
	content, _ := json.Marshal(o) // it has only maps and strings
	sum := hashdomain.WalletObjectID.Sum(content)
	o["id"] = g.id + "." + base64.RawURLEncoding.EncodeToString(sum[:12])
}
