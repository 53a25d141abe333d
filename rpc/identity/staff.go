package identity

import (
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"time"
)

// A staffToken is the signed content of a session cookie or sign-in link. An organizer's staff use it to authenticate
// to a frontend. (To nodes, they present a user token instead: see token.go.)
//
// It is signed with a certificate's private key rather than the secret that all frontends share. Otherwise an attacker
// who took over a public frontend could forge tokens. It is encoded as DER, because a JWT with a certificate chain
// would not fit in a cookie.
type staffToken struct {
	Text, Chain, Signature []byte
	At                     int64 // time of signing, in Unix seconds
}

// StaffTokenLife is how long after signing VerifyStaffToken accepts a token, even if the signer's certificate has
// expired in the meantime.
const StaffTokenLife = 24 * time.Hour

// signingInput returns the bytes to sign. The prefix keeps them from being mistaken for a JWT or a TLS handshake
// message.
func (s *staffToken) signingInput() string { return fmt.Sprintf("holdfast staff %d %s", s.At, s.Text) }

// SignStaffToken returns a token that contains the payload text, this program's signature, and its certificate chain.
// It returns an error if the program's key type is not supported.
func (i *Identity) SignStaffToken(text []byte) ([]byte, error) {
	own := i.current.Load().svid
	s := staffToken{Text: text, At: time.Now().Unix()}
	for _, c := range own.Certificates {
		s.Chain = append(s.Chain, c.Raw...)
	}
	method, err := signingMethodOf(own.Certificates[0])
	if err == nil {
		s.Signature, err = method.Sign(s.signingInput(), own.PrivateKey)
	}
	if err != nil {
		return nil, err
	}
	return asn1.Marshal(s)
}

// VerifyStaffToken checks a token created by SignStaffToken and returns its payload. The token must be no older than
// StaffTokenLife. The signer's certificate must belong to an operator or a dashboard frontend (role Payment), must
// have been valid at the time of signing, and must not be revoked.
func (i *Identity) VerifyStaffToken(signed []byte) (text []byte, ok bool) {
	var s staffToken
	if _, err := asn1.Unmarshal(signed, &s); err != nil || time.Since(time.Unix(s.At, 0)).Abs() > StaffTokenLife {
		return nil, false
	}
	certs, err := x509.ParseCertificates(s.Chain)
	if err != nil || len(certs) == 0 || len(certs) > chainLengthMax {
		return nil, false
	}
	signer, err := i.Verify(certs, time.Unix(s.At, 0))
	if err != nil || signer.Role != Payment && signer.Role != Operator {
		return nil, false
	}
	if method, err := signingMethodOf(certs[0]); err != nil ||
		method.Verify(s.signingInput(), s.Signature, certs[0].PublicKey) != nil {
		return nil, false
	}
	return s.Text, true
}
