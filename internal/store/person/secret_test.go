package person_test

import (
	"bytes"
	"testing"

	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

func TestASecretDecryptsOnlyUnderItsNameAndWithItsKey(t *testing.T) {
	vaultOf := func(keys ...secretfile.Secret) *person.Vault {
		set := &secretfile.Set{Secrets: keys}
		return person.NewVault(person.NewMasterKeys(func() *secretfile.Set { return set }), nil)
	}
	name := person.SecretName{Organization: "acme", Purpose: "webhook", ID: "a"}
	secret := []byte("open sesame")
	vault := vaultOf(secretfile.Secret{1})
	encrypted := vault.EncryptSecret(name, secret)
	if bytes.Contains(encrypted, secret) {
		t.Error("the secret is not encrypted")
	}
	got, err := vaultOf(secretfile.Secret{1}, secretfile.Secret{2}).DecryptSecret(name, encrypted)
	if err != nil || !bytes.Equal(got, secret) {
		t.Errorf("after a key was added: %q, %v, want %.300q", got, err, secret)
	}
	if _, err := vaultOf(secretfile.Secret{2}).DecryptSecret(name, encrypted); err == nil {
		t.Error("another key decrypts it")
	}
	for _, other := range []person.SecretName{
		{Organization: "rival", Purpose: "webhook", ID: "a"},
		{Organization: "acme", Purpose: "payments", ID: "a"},
		{Organization: "acme", Purpose: "webhook", ID: "b"},
	} {
		if _, err := vault.DecryptSecret(other, encrypted); err == nil {
			t.Errorf("it decrypts as %+v", other)
		}
	}
	for n := range encrypted {
		if _, err := vault.DecryptSecret(name, encrypted[:n]); err == nil {
			t.Errorf("its first %d bytes decrypt", n)
		}
	}
}
