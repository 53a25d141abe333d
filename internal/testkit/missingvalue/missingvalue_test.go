package missingvalue

import (
	"encoding/base64"
	"html"
	"mime"
	"testing"

	"github.com/holdfast-db/holdfast/internal/document/pdf"
)

func TestFindReadsEveryKindOfDocument(t *testing.T) {
	for text, isMissing := range map[string]bool{
		"Reserved: undefined.": true, "Row null": true, "Total €NaN": true, "Seat [object Object]": true,
		"From Invalid Date": true, "Hello <no value>": true, "Reason: <nil>": true, "%!d(string=2) seats": true,
		"Paid%!(EXTRA int=1)": true, "{Available} verfügbar": true, "Total: {total}": true,
		"Language: de Plural-Forms: nplurals=2;": true, "Gesperrt: {1}.": true, "By 0xc000123456": true,
		"Paid: &{1200 eur}": true, "Seats map[A:1]": true,

		"Save 20%!": false, "Bestellung annulliert": false, "GET /e/{event}": false,
	} {
		want := ""
		if isMissing {
			want = text
		}
		d := pdf.New(pdf.PageWidth, pdf.PageHeight)
		d.Text(10, 10, 400, pdf.Style{Size: 10}, text)
		d.EndPage()
		file, _ := d.Finish("Ticket", "en")
		for name, c := range map[string]struct{ contentType, document string }{
			"text":      {"text/plain", "Hello\n" + text},
			"page":      {"text/html; charset=utf-8", "<script>null</script><p>" + html.EscapeString(text)},
			"attribute": {"text/html", `<a data-x="null" aria-label="` + html.EscapeString(text) + `">`},
			"PDF":       {"application/pdf", string(file)},
			"subject":   {"message/rfc822", "Subject: " + mime.BEncoding.Encode("utf-8", text) + "\n\n"},
			"attachment": {"message/rfc822", "Content-Type: multipart/mixed; boundary=b\n\n--b\n" +
				"Content-Type: application/pdf\nContent-Transfer-Encoding: base64\n\n" +
				base64.StdEncoding.EncodeToString(file) + "\n--b--\n"},
		} {
			if got := Find(c.contentType, []byte(c.document)); got != want {
				t.Errorf("%s with %q: got %q, want %q", name, text, got, want)
			}
		}
	}
}
