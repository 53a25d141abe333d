package eventspec

import (
	"fmt"
	"regexp"
)

// This file has the sites that may show an event's pages in a frame.

const (
	// EmbedAnywhere, in Spec.Embed, allows every site.
	EmbedAnywhere = "any"
	// EmbedSitesMax limits Spec.Embed, which is sent with every page.
	EmbedSitesMax = 16
)

// site matches an origin, whose host may begin with "*." for all its subdomains. It admits nothing that has another
// meaning in a Content-Security-Policy.
var site = regexp.MustCompile(`^https?://(\*\.)?[a-z0-9-]+(\.[a-z0-9-]+)*(:\d{1,5})?$`)

func (s *Spec) validateEmbed() error {
	const bytesMax = 128
	if len(s.Embed) > EmbedSitesMax {
		return invalid("embed", "%d sites, at most %d", len(s.Embed), EmbedSitesMax)
	}
	for i, text := range s.Embed {
		if text != EmbedAnywhere && (len(text) > bytesMax || !site.MatchString(text)) {
			return invalid(fmt.Sprintf("embed[%d]", i),
				"%.128q is neither any nor a site like https://www.example.org, in lower case and without a path", text)
		}
	}
	return nil
}
