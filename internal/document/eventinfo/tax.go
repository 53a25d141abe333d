package eventinfo

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// The time zones of the countries whose tax on tickets is not called VAT, from the IANA database's zone.tab.
var (
	// The United States and Canada.
	salesTaxZones = strings.Fields(`America/Adak America/Anchorage America/Atikokan America/Blanc-Sablon America/Boise America/Cambridge_Bay
America/Chicago America/Creston America/Dawson America/Dawson_Creek America/Denver America/Detroit America/Edmonton
America/Fort_Nelson America/Glace_Bay America/Goose_Bay America/Halifax America/Indiana/Indianapolis
America/Indiana/Knox America/Indiana/Marengo America/Indiana/Petersburg America/Indiana/Tell_City
America/Indiana/Vevay America/Indiana/Vincennes America/Indiana/Winamac America/Inuvik America/Iqaluit
America/Juneau America/Kentucky/Louisville America/Kentucky/Monticello America/Los_Angeles America/Menominee
America/Metlakatla America/Moncton America/New_York America/Nome America/North_Dakota/Beulah
America/North_Dakota/Center America/North_Dakota/New_Salem America/Phoenix America/Rankin_Inlet America/Regina
America/Resolute America/Sitka America/St_Johns America/Swift_Current America/Toronto America/Vancouver
America/Whitehorse America/Winnipeg America/Yakutat Pacific/Honolulu`)
	// New Zealand, India and Singapore. Australia's zones are known by their prefix.
	gstZones = strings.Fields(`Asia/Kolkata Asia/Singapore Pacific/Auckland Pacific/Chatham Asia/Calcutta`)
)

// TaxName returns what the country of a venue's time zone calls the tax on tickets, as it is written within a sentence. Without
// a country, that is "tax".
func TaxName(zone string, l *locale.Locale) string {
	switch area, _, hasPlace := strings.Cut(zone, "/"); {
	case area == "US", area == "Canada", slices.Contains(salesTaxZones, zone):
		return l.Text("sales tax")
	case area == "Australia", slices.Contains(gstZones, zone):
		return l.Text("GST")
	case !hasPlace, area == "Etc":
		return l.Text("tax")
	}
	return l.Text("VAT")
}

// Capitalize returns a text with a capital first letter.
func Capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if size == 0 {
		return ""
	}
	return string(unicode.ToUpper(first)) + text[size:]
}
