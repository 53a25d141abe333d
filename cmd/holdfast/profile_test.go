package main

import (
	"strings"
	"testing"
)

func TestAnOrganizationIsSetUpOnTheCommandLine(t *testing.T) {
	s := newShellOn(t, 1)
	const image = "../../internal/office/eventexample/lighthouse.jpg"
	s.prints(exitOK, "/static/logos/acme/", "profile", "set", "acme", "--name", "Acme", "--colour", "teal",
		"--logo", image)
	s.prints(exitOK, "#008080", "profile", "set", "acme", "--footer", "Market Street", "--logo", "")
	s.prints(exitOK, `"logo_url": ""`, "profile", "show", "acme", "-o", "json")
	s.prints(exitOK, `"name": ""`, "profile", "show", "rival", "-o", "json")
	s.prints(exitUsage, "terms_url", "profile", "set", "acme", "--colour", "sunny", "--terms-url", "no address")
	s.prints(exitOK, "footer: Market Street", "audit", "list")

	s.prints(exitOK, "Marktstraße", "translation", "set", "acme", "de", "Market Street", "Marktstraße", "Child", "Kind")
	s.prints(exitOK, "Kind", "translation", "list", "acme", "de")
	s.prints(exitUsage, "en, de", "translation", "list", "acme", "fr")

	s.prints(exitOK, "No email was sent", "invitation", "create", "acme", "sam@example.org", "support")
	s.prints(exitOK, "sam@example.org", "invitation", "list", "acme")
	s.prints(exitOK, `"items": []`, "invitation", "revoke", "acme", "sam@example.org", "-o", "json")

	const hooks = "https://shop.example.org/hooks"
	keys := "--master-keys-file=" + tempFile(t, strings.Repeat("ab", 32))
	s.prints(exitUsage, "master-keys-file", "webhook", "create", "acme", hooks)
	s.prints(exitUsage, "public internet", "webhook", "create", "acme", "https://10.0.0.1/hooks", keys)
	id := find(t, `(wh_\w+)`, s.must("webhook", "create", "acme", hooks, keys))
	s.must("webhook", "set", "acme", id, "https://shop.example.org/new", "--topics", "paid")
	s.prints(exitOK, "/new", "webhook", "list", "acme")
	s.prints(exitOK, `"items": []`, "webhook", "deliveries", "acme", id, "-o", "json")
	s.prints(exitOK, `"items": []`, "webhook", "delete", "acme", id, "-o", "json")
}
