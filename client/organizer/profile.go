package organizer

// GetProfile reads how the organization appears to buyers.
var GetProfile = define[None, Profile](Row{Name: "getProfile", Route: "GET /profile",
	Roles: AllStaff, Command: "profile show",
	Summary: "Read the organization's name, logo, colour, texts and legal links",
	Args:    "ORGANIZATION",
})

// Profile is how an organization appears on pages and in emails. Every text may be empty.
type Profile struct {
	Organization   string `json:"organization"`
	Version        uint32 `json:"version"` // rises with each change
	Name           string `json:"name"`
	Colour         string `json:"colour"` // #rrggbb
	Email          string `json:"email"`  // where replies to emails go, unless the event has a contact
	Welcome        string `json:"welcome"`
	OrderNote      string `json:"order_note"`
	Signature      string `json:"signature"`
	Footer         string `json:"footer"`
	LegalNoticeURL string `json:"legal_notice_url"`
	PrivacyURL     string `json:"privacy_url"`
	TermsURL       string `json:"terms_url"`
	LogoURL        string `json:"logo_url"`
	Language       string `json:"language"` // of documents for buyers who chose none, and of statements; empty for the site's
}

// UpdateProfile changes the fields that the request has, and reports all their mistakes at once. It is safe to repeat.
var UpdateProfile = define[ProfileUpdate, Profile](Row{Name: "updateProfile", Route: "PATCH /profile",
	Roles: Owners, Command: "profile set", BodyBytesMax: 16 << 20,
	Summary: "Change the organization's name, logo, colour, texts or legal links",
	Args:    "ORGANIZATION",
	Help:    "Only the fields given as flags change. An empty value clears a field.",
	Example: `holdfast profile set acme --name "City Theatre" --colour "#b3202f" --logo logo.png`,
})

// ProfileUpdate has the fields to change. An empty text removes the value.
type ProfileUpdate struct {
	// If set, the change is refused with profile_changed unless this is the current version.
	Version *uint32 `json:"version,omitempty" cli:"-"`
	Name    *string `json:"name,omitempty" help:"the name on pages, and of the sender of emails"`
	// Such as #2f4bc0, rgb(47, 75, 192) or teal. Any colour works: text gets a shade of it that can be read.
	Colour         *string `json:"colour,omitempty" help:"the brand colour, such as #2f4bc0 or teal"`
	Email          *string `json:"email,omitempty" help:"the address for replies to emails"`
	Welcome        *string `json:"welcome,omitempty" help:"above the list of events, if the site has no other organization"`
	OrderNote      *string `json:"order_note,omitempty" help:"with the tickets, on their page and in their email"`
	Signature      *string `json:"signature,omitempty" help:"ends the emails about an order"`
	Footer         *string `json:"footer,omitempty" help:"below every page and email"`
	LegalNoticeURL *string `json:"legal_notice_url,omitempty" help:"the URL of the legal notice"`
	PrivacyURL     *string `json:"privacy_url,omitempty" help:"the URL of the privacy policy"`
	TermsURL       *string `json:"terms_url,omitempty" help:"the URL of the terms"`
	Language       *string `json:"language,omitempty" help:"en or de: for buyers who chose no language, as at the box office, and for statements"`
	// A PNG, JPEG, WebP, GIF, BMP or TIFF file, which is trimmed and scaled; or an SVG file, which emails do not show.
	Logo       []byte `json:"logo,omitempty" help:"an image, which is trimmed and scaled; emails do not show SVG"`
	RemoveLogo bool   `json:"remove_logo,omitempty" cli:"-"`
}

// SendTestEmail sends an email with the organization's look to the person who calls it, and succeeds also if that fails. A
// person gets three at once, and then one in ten minutes.
var SendTestEmail = define[None, TestEmail](Row{Name: "sendTestEmail", Route: "POST /profile/test-email",
	Roles: Owners, Command: "profile test-email",
	Summary: "Send a test email to yourself",
	Args:    "ORGANIZATION",
	Help:    `It needs "holdfast login". An operator can use "holdfast settings check --send-to".`,
})

// TestEmail is the result of a test.
type TestEmail struct {
	Sent    bool   `json:"sent"`              // the email server has accepted it
	Problem string `json:"problem,omitempty"` // why it was not sent
}

// ListTranslations lists the organizer's own texts with their translations into a language.
var ListTranslations = define[TranslationsRequest, Translations](Row{Name: "listTranslations",
	Route: "GET /translations/{language}", Roles: Owners, Command: "translation list",
	Summary: "List the texts of the organization or of an event, with their translations",
	Args:    "ORGANIZATION LANGUAGE [EVENT]",
	Columns: "use original text:translation",
	Example: "holdfast translation list acme de hamlet",
})

// TranslationsRequest selects texts.
type TranslationsRequest struct {
	Language string `json:"-" path:"language"` // en or de
	// The event whose texts are listed. Without it: the organization's own texts, and every other text that has a
	// translation.
	Event string `json:"-" query:"event"`
}

// Translations is a list of texts, each once.
type Translations struct {
	Items []Translation `json:"items"`
}

// Translation replaces a text wherever the organization uses exactly that text.
type Translation struct {
	Original string `json:"original"`
	Text     string `json:"text"`          // empty if there is no translation
	Use      string `json:"use,omitempty"` // such as "Price type"; only in responses
}

// UpdateTranslations adds, replaces or, with an empty text, removes translations. Others stay. It is safe to repeat.
var UpdateTranslations = define[TranslationsUpdate, None](Row{Name: "updateTranslations",
	Route: "PATCH /translations/{language}", Roles: Owners, Command: "translation set", BodyBytesMax: 1 << 20,
	Summary: "Add, change or remove translations",
	Args:    "ORGANIZATION LANGUAGE ORIGINAL TRANSLATION...",
	Then:    ListTranslations.Row,
	Help: `Buyers of the language read the translation wherever the organization uses exactly the original text. Give any
number of pairs. An empty translation removes one.`,
	Example: "holdfast translation set acme de Child Kind Stalls Parkett",
})

// TranslationsUpdate has translations into one language.
type TranslationsUpdate struct {
	Language string        `json:"-" path:"language"`
	Items    []Translation `json:"items" cli:"-"`
}
