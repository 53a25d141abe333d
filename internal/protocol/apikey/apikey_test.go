package apikey_test

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
)

// The directory stores the address. If it changed, every key in use would stop working.
func TestAddressOfAKeyStaysTheSame(t *testing.T) {
	organization, address, ok := apikey.Parse("hf_acme_shop_" + strings.Repeat("A", 26))
	if !ok || organization != "acme" || address != "shop.5a3f6ceavdpi4vmdcht73ucpfv@api-key.invalid" {
		t.Errorf("got %q, %q, %v; want ok = true, organization = %q, address = %q",
			organization, address, ok, "acme", "shop.5a3f6ceavdpi4vmdcht73ucpfv@api-key.invalid")
	}
}

func TestNewKeyStandsForAUserOfItsOwn(t *testing.T) {
	key := apikey.New("acme", "web-shop")
	organization, address, ok := apikey.Parse(key)
	if !ok || organization != "acme" || !apikey.Is(address) {
		t.Fatalf("%q, %q, %v", organization, address, ok)
	}
	others := []string{apikey.New("acme", "web-shop"), strings.Replace(key, "acme", "other", 1), key + "A"}
	for i, other := range others {
		if _, same, _ := apikey.Parse(other); same == address {
			t.Errorf("key %d stands for the same user", i)
		}
	}

	name, fingerprint, ok := apikey.Describe(address)
	if !ok || name != "web-shop" || len(fingerprint) != 6 || !strings.HasPrefix(address, "web-shop."+fingerprint) {
		t.Errorf("%s is described as %q, %q, %v; want ok = true, name = %q, len(fingerprint) = 6, address to begin with %q",
			address, name, fingerprint, ok, "web-shop", "web-shop."+fingerprint)
	}
	if got, want := apikey.AuthorLabel("acme/"+address), "acme/API key web-shop ("+fingerprint+")"; got != want {
		t.Errorf("the author is %q, want %q", got, want)
	}
}

func TestOtherTextsAreNoKeys(t *testing.T) {
	secret := strings.Repeat("A", 26)
	for _, text := range []string{
		"",
		"hf_acme_shop_" + secret[1:],
		"hf_acme_" + secret,
		"hf_acme_Shop_" + secret,
		"hf_acme_" + strings.Repeat("a", 41) + "_" + secret,
		" hf_acme_shop_" + secret,
		"hf_acme_shop_" + secret + "\n",
	} {
		if _, _, ok := apikey.Parse(text); ok {
			t.Errorf("%q is taken for a key", text)
		}
	}
	for name, want := range map[string]bool{"a": true, strings.Repeat("a", 40): true, strings.Repeat("a", 41): false,
		"": false, "web_shop": false} {
		if got := apikey.IsName(name); got != want {
			t.Errorf("IsName(%q) is not %v; got %v, want %v", name, want, got, want)
		}
	}
}

func TestPersonIsNotTakenForAKey(t *testing.T) {
	local := "shop." + strings.Repeat("a", 26)
	for _, address := range []string{"ada@example.org", local + "@example.org", local + "@api-key.invalid.example.org"} {
		if apikey.Is(address) || apikey.AuthorLabel("acme/"+address) != "acme/"+address {
			t.Errorf("%s is taken for a key", address)
		}
	}
}
