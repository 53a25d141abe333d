package identity

import (
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"time"
)

// staffToken is the signed content of a staff session or sign-in link. It is signed with a certificate's key rather
// than the cluster secret, which the less trusted edge frontends also know. It is encoded as DER rather than as a JWT,
// so that the certificate chain fits into a cookie.
type staffToken struct {
	Text, Chain, Signature []byte
	At                     int64 // time of signing, in Unix seconds
}

// StaffTokenLife is how long VerifyStaffToken accepts a signature, even after its certificate has expired.
const StaffTokenLife = 24 * time.Hour

// signed returns the bytes to sign. The prefix keeps them from being mistaken for a JWT or a TLS handshake message.
func (s *staffToken) signed() string { return fmt.Sprintf("holdfast staff %d %s", s.At, s.Text) }

// SignStaffToken returns the text with this program's signature and certificates. It fails for an unsupported key.
func (i *Identity) SignStaffToken(text []byte) ([]byte, error) {
	own, s := i.current.Load().svid, staffToken{Text: text, At: time.Now().Unix()}
	for _, c := range own.Certificates {
		s.Chain = append(s.Chain, c.Raw...)
	}
	method, err := methodOf(own.Certificates[0])
	if err == nil {
		s.Signature, err = method.Sign(s.signed(), own.PrivateKey)
	}
	if err != nil {
		return nil, err
	}
	return asn1.Marshal(s)
}

// VerifyStaffToken returns the text if a settlement frontend or an operator has signed it, with a certificate that was
// valid then and is not revoked.
func (i *Identity) VerifyStaffToken(signed []byte) (text []byte, ok bool) {
	var s staffToken
	if _, err := asn1.Unmarshal(signed, &s); err != nil || time.Since(time.Unix(s.At, 0)).Abs() > StaffTokenLife {
		return nil, false
	}
	certs, err := x509.ParseCertificates(s.Chain)
	if err != nil || len(certs) == 0 || len(certs) > chainMax {
		return nil, false
	}
	signer, err := i.current.Load().verify(certs, time.Unix(s.At, 0))
	if err != nil || signer.Role != Settlement && signer.Role != Operator {
		return nil, false
	}
	if method, err := methodOf(certs[0]); err != nil || method.Verify(s.signed(), s.Signature, certs[0].PublicKey) != nil {
		return nil, false
	}
	return s.Text, true
}
