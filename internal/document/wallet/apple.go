package wallet

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto"
	"crypto/sha1"
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/smallstep/pkcs7"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
)

// This file follows Apple's "Wallet Passes" documentation: a pass is a zip file with pass.json, images, a manifest of
// their hashes, and a detached CMS signature of the manifest.

// AppleType is the media type of a pass for Apple Wallet.
const AppleType = "application/vnd.apple.pkpass"

type appleIssuer struct {
	key                       crypto.PrivateKey
	certificate, intermediate *x509.Certificate
	passType, team            string
}

// oidUserID is the attribute of a certificate's subject in which Apple puts the pass type.
var oidUserID = asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 1}

func readApple(certificateFile, passwordFile, intermediateFile string) (*appleIssuer, error) {
	var password payment.Secret
	raw, err := secretfile.ReadPrivate(certificateFile)
	if err != nil {
		return nil, fmt.Errorf("apple.certificate_file: %w", err)
	}
	if passwordFile != "" {
		if password, err = payment.ReadSecret(passwordFile, ""); err != nil {
			return nil, fmt.Errorf("apple.password_file: %w", err)
		}
	}
	key, certificate, chain, err := pkcs12.DecodeChain(raw, password.Reveal())
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return nil, errors.New("apple.password_file: the password does not open the certificate file")
	} else if err != nil {
		return nil, errors.New("apple.certificate_file: not a PKCS #12 file (.p12) with a certificate and its key")
	}
	a := &appleIssuer{key: key, certificate: certificate}
	for _, name := range certificate.Subject.Names {
		if name.Type.Equal(oidUserID) {
			a.passType, _ = name.Value.(string)
		}
	}
	a.team = strings.Join(certificate.Subject.OrganizationalUnit, "")
	if a.team == "" || a.passType == "" {
		return nil, errors.New("apple.certificate_file: not a Pass Type ID certificate: it names no pass type or team")
	}
	if intermediateFile != "" {
		if chain, err = readCertificates(intermediateFile); err != nil {
			return nil, fmt.Errorf("apple.intermediate_file: %w", err)
		}
	}
	at := slices.IndexFunc(chain, func(c *x509.Certificate) bool { return certificate.CheckSignatureFrom(c) == nil })
	if at < 0 {
		return nil, fmt.Errorf("apple.intermediate_file: give the certificate of %q, which signed yours",
			certificate.Issuer.String())
	}
	a.intermediate = chain[at]
	return a, nil
}

// readCertificates reads a file in DER, as Apple publishes it, or in PEM.
func readCertificates(path string) ([]*x509.Certificate, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if block, _ := pem.Decode(raw); block != nil {
		raw = block.Bytes
	}
	return x509.ParseCertificates(raw)
}

// object is a JSON object. Its keys are written in order.
type object = map[string]any

func appleFields(fields ...ticket.Field) []object {
	list := []object{}
	for _, f := range fields {
		if f.Value != "" {
			list = append(list, object{"key": f.Key, "label": f.Label, "value": f.Value})
		}
	}
	return list
}

func appleColour(c brand.Colour) string { return fmt.Sprintf("rgb(%d, %d, %d)", c[0], c[1], c[2]) }

func (a *appleIssuer) describe(set ticket.Set, t ticket.Printable, l *locale.Locale) object {
	spec := eventinfo.OnDays(set.Spec, t.Days)
	details := &spec.Details
	title := eventinfo.Title(set.Spec)
	field := func(key, label, value string) ticket.Field { return ticket.Field{Key: key, Label: label, Value: value} }
	front := []ticket.Field{field("date", l.Text("Date"), eventinfo.When(spec, l))}
	palette := set.Brand.Look(l).Palette(false)
	back := t.HolderFields(l)
	if t.Holder != "" {
		front = append(front, back[0])
		back = back[1:]
	}
	category := t.CategoryFields(l)
	if t.Category != "" {
		front = append(front, category[0])
		category = category[1:]
	}
	back = append(category, back...)
	pass := object{
		"formatVersion":      1,
		"passTypeIdentifier": a.passType,
		"teamIdentifier":     a.team,
		// The serial number has no version, so the pass for a new seat or date replaces the old one on the phone.
		"serialNumber":       holdfast.TicketID{Order: set.Order, Number: t.Number}.String(),
		"groupingIdentifier": set.Order.Event().String(),
		"organizationName":   organizer(set, l),
		"logoText":           organizer(set, l),
		"description":        set.Spec.FullTitle(),
		"backgroundColor":    appleColour(palette.Brand),
		"foregroundColor":    appleColour(palette.OnBrand),
		"labelColor":         appleColour(palette.OnBrand),
		"barcodes": []object{
			{"format": "PKBarcodeFormatQR", "message": t.Code, "messageEncoding": "iso-8859-1", "altText": t.Name},
		},
		"eventTicket": object{
			"headerFields":    appleFields(field("position", "", t.OneOf(l))),
			"primaryFields":   appleFields(field("event", strings.Trim(details.ShowTitle+" · "+details.Venue.Name, " ·"), title)),
			"secondaryFields": appleFields(front...),
			"auxiliaryFields": appleFields(append(t.SeatFields(l), field("days", l.Text("Days"), t.DayNames))...),
			"backFields": appleFields(slices.Concat([]ticket.Field{
				field("doors", l.Text("Doors"), eventinfo.TimeOfDay(details.Doors, spec, l)),
				field("venue", l.Text("Venue"), eventinfo.Where(spec)),
				field("order", l.Text("Order code"), set.Code.String()),
				field("organizer", l.Text("Organizer"),
					strings.Trim(details.Contact.Name+", "+details.Contact.Email, ", ")),
			}, back, t.Answers)...),
		},
	}
	// A pass must outlast a postponement. So it has no expirationDate, and no relevantDate, a day after which Wallet hides it.
	if details.Starts.IsSet() && !spec.IsSeason() { // from iOS 18 on, this shows the pass on the lock screen all that time
		pass["relevantDates"] = []object{{
			"startDate": venueTime(cmp.Or(details.Doors, details.Starts), spec),
			"endDate":   venueTime(eventspec.LocalTime{UnixMs: spec.EndMs()}, spec),
		}}
	}
	return pass
}

func (a *appleIssuer) pass(set ticket.Set, t ticket.Printable, l *locale.Locale) (_ []byte, err error) {
	files := maps.Clone(icons())
	if files["pass.json"], err = json.Marshal(a.describe(set, t, l)); err != nil {
		return nil, err
	}
	hashes := map[string]string{}
	for name, content := range files {
		sum := sha1.Sum(content) // the format prescribes SHA-1
		hashes[name] = hex.EncodeToString(sum[:])
	}
	if files["manifest.json"], err = json.Marshal(hashes); err != nil {
		return nil, err
	}
	if files["signature"], err = a.sign(files["manifest.json"]); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w, err := archive.Create(name)
		if err == nil {
			_, err = w.Write(files[name])
		}
		if err != nil {
			return nil, err
		}
	}
	err = archive.Close()
	return out.Bytes(), err
}

func (a *appleIssuer) sign(manifest []byte) ([]byte, error) {
	signed, err := pkcs7.NewSignedData(manifest)
	if err != nil {
		return nil, err
	}
	signed.SetDigestAlgorithm(pkcs7.OIDDigestAlgorithmSHA256)
	err = signed.AddSignerChain(a.certificate, a.key, []*x509.Certificate{a.intermediate}, pkcs7.SignerInfoConfig{})
	if err != nil {
		return nil, err
	}
	signed.Detach()
	return signed.Finish()
}

// icons returns the icon that every pass must have, for each density of screens: a white ticket on blue.
var icons = sync.OnceValue(func() map[string][]byte {
	files := map[string][]byte{}
	for name, side := range map[string]int{"icon.png": 29, "icon@2x.png": 58, "icon@3x.png": 87} {
		icon := image.NewPaletted(image.Rect(0, 0, side, side),
			color.Palette{color.RGBA{0x2f, 0x4b, 0xc0, 0xff}, color.White})
		for i := range icon.Pix {
			// x and y are the distances from the centre, in 24ths of the side.
			distance := func(at int) float64 { return max(float64(2*at+1-side), float64(side-2*at-1)) * 12 / float64(side) }
			if x, y := distance(i%side), distance(i/side); x < 9 && y < 6 && (9-x)*(9-x)+y*y > 4 {
				icon.Pix[i] = 1
			}
		}
		var file bytes.Buffer
		_ = png.Encode(&file, icon) // a bytes.Buffer does not fail
		files[name] = file.Bytes()
	}
	return files
})
