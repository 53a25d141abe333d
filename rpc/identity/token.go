package identity

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// A user token is a JWT that identifies a member of an organizer's staff. A frontend with the Payment role signs it,
// and puts its own certificate in the x5c header (RFC 7515). Nodes therefore need no additional keys to verify the
// token, and revoking the certificate invalidates all tokens signed with it.

// UserTokenLife is how long a user token is valid. It names no role: nodes look that up for each call.
const UserTokenLife = 15 * time.Minute

// userClaims is the JWT payload of a user token. Its audience field is the cluster's name.
type userClaims struct {
	jwt.RegisteredClaims
	Organization string `json:"org"`
}

// SignUser returns a signed token that names the organization and the address of u. It fails unless this program has
// the certificate of a payment frontend (one that has the payment provider's secret key).
func (i *Identity) SignUser(u holdfast.User) (token string, expires time.Time, err error) {
	now := time.Now()
	own := i.current.Load()
	if own.name.Role != Payment {
		return "", expires, fmt.Errorf("%s may not sign in users: only payment frontends may", own.name)
	}
	method, err := signingMethodOf(own.svid.Certificates[0])
	if err != nil {
		return "", expires, err
	}
	expires = now.Add(UserTokenLife)
	t := jwt.NewWithClaims(method, userClaims{Organization: u.Organization, RegisteredClaims: jwt.RegisteredClaims{
		Issuer:    own.name.String(),
		Subject:   u.Email,
		Audience:  jwt.ClaimStrings{own.name.Cluster},
		IssuedAt:  jwt.NewNumericDate(now),
		ExpiresAt: jwt.NewNumericDate(expires),
	}})
	var chain []string
	for _, c := range own.svid.Certificates {
		chain = append(chain, base64.StdEncoding.EncodeToString(c.Raw))
	}
	t.Header["x5c"] = chain
	token, err = t.SignedString(own.svid.PrivateKey)
	return token, expires, err
}

// UserToken is the content of a valid user token.
type UserToken struct {
	Organization, Email string
}

// VerifyUser checks a token created by SignUser and returns the user that it identifies. The signer must be one of this
// cluster's payment frontends (those that have the payment provider's secret key).
//
// Checking the signatures is slow, so a valid token is remembered until it or a certificate expires, or until the
// certificate files or the removals change.
func (i *Identity) VerifyUser(token string) (UserToken, error) {
	verified := i.verified.Load() // first, so that a change during the check also drops its result
	if user, ok := verified.get(token); ok {
		return user, nil
	}
	user, until, err := i.verifyUser(token)
	if err == nil {
		verified.put(token, user, until)
	}
	return user, err
}

// verifyUser is VerifyUser without its memory. until is when the token or the first of the certificates expires.
func (i *Identity) verifyUser(token string) (_ UserToken, until time.Time, err error) {
	var claims userClaims
	var signer Name
	var certs []*x509.Certificate
	own := i.current.Load()
	_, err = jwt.ParseWithClaims(token, &claims, func(t *jwt.Token) (_ any, err error) {
		if certs, err = certsOf(t); err != nil {
			return nil, err
		}
		if signer, err = i.Verify(certs, time.Now()); err != nil {
			return nil, err
		}
		if signer.Role != Payment {
			return nil, fmt.Errorf("%s may not sign in users", signer)
		}
		return certs[0].PublicKey, nil
	}, jwt.WithValidMethods([]string{"ES256", "EdDSA", "RS256"}), jwt.WithAudience(own.name.Cluster), jwt.WithExpirationRequired(), jwt.WithIssuedAt(),
		jwt.WithTimeFunc(time.Now), jwt.WithLeeway(10*time.Second))
	if err != nil {
		return UserToken{}, until, err
	}
	if claims.Issuer != signer.String() {
		return UserToken{}, until, errIncomplete
	}
	until = claims.ExpiresAt.Time
	for _, cert := range slices.Concat(certs, own.bundle.X509Authorities()) {
		if cert.NotAfter.Before(until) {
			until = cert.NotAfter
		}
	}
	user, err := claims.user()
	return user, until, err
}

// verifiedTokensMax limits verifiedTokens, which starts anew when it is full.
const verifiedTokensMax = 4096

// verifiedTokens remembers valid user tokens by their hash. The zero value is ready to use; it is safe for concurrent
// use.
type verifiedTokens struct {
	mu     sync.Mutex
	byHash map[hashdomain.Hash]verifiedToken
}

type verifiedToken struct {
	user  UserToken
	until time.Time
}

func (v *verifiedTokens) get(token string) (UserToken, bool) {
	hash := hashdomain.VerifiedUserToken.Sum([]byte(token))
	v.mu.Lock()
	defer v.mu.Unlock()
	known, ok := v.byHash[hash]
	return known.user, ok && time.Now().Before(known.until)
}

func (v *verifiedTokens) put(token string, user UserToken, until time.Time) {
	hash := hashdomain.VerifiedUserToken.Sum([]byte(token))
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byHash == nil || len(v.byHash) >= verifiedTokensMax {
		v.byHash = map[hashdomain.Hash]verifiedToken{}
	}
	v.byHash[hash] = verifiedToken{user, until}
}

// UnsignedUserToken returns a token for a cluster without certificates, whose nodes trust every local program. A program
// that sends it gives up all rights but those of the user. Nodes with certificates refuse it.
func UnsignedUserToken(u holdfast.User) string {
	claims := userClaims{Organization: u.Organization}
	claims.Subject = u.Email
	claims.IssuedAt = jwt.NewNumericDate(time.Now())
	token, _ := jwt.NewWithClaims(jwt.SigningMethodNone, claims).SignedString(jwt.UnsafeAllowNoneSignatureType) // cannot fail
	return token
}

// ReadUnsignedUserToken returns the user of a token from UnsignedUserToken. It proves nothing about the sender.
func ReadUnsignedUserToken(token string) (UserToken, error) {
	var claims userClaims
	noKey := func(*jwt.Token) (any, error) { return jwt.UnsafeAllowNoneSignatureType, nil }
	if _, err := jwt.ParseWithClaims(token, &claims, noKey, jwt.WithValidMethods([]string{"none"})); err != nil {
		return UserToken{}, err
	}
	return claims.user()
}

var errIncomplete = errors.New("the token is incomplete")

func (c *userClaims) user() (UserToken, error) {
	if c.IssuedAt == nil || c.Organization == "" || c.Subject == "" {
		return UserToken{}, errIncomplete
	}
	return UserToken{Organization: c.Organization, Email: c.Subject}, nil
}

// signingMethodOf returns the JWT signing method for a certificate's key type.
func signingMethodOf(cert *x509.Certificate) (jwt.SigningMethod, error) {
	switch cert.PublicKey.(type) {
	case *ecdsa.PublicKey:
		return jwt.SigningMethodES256, nil
	case ed25519.PublicKey:
		return jwt.SigningMethodEdDSA, nil
	case *rsa.PublicKey:
		return jwt.SigningMethodRS256, nil
	}
	return nil, errors.New("the key of this certificate cannot sign user tokens: use ECDSA P-256, Ed25519 or RSA")
}

// chainLengthMax is the maximum length of the certificate chain in a token.
const chainLengthMax = 5

// certsOf reads the certificate chain in a token's header.
func certsOf(t *jwt.Token) (certs []*x509.Certificate, err error) {
	chain, _ := t.Header["x5c"].([]any)
	if len(chain) == 0 || len(chain) > chainLengthMax {
		return nil, fmt.Errorf("the token has %d certificates, but needs 1 to %d", len(chain), chainLengthMax)
	}
	for _, one := range chain {
		text, _ := one.(string)
		der, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			return nil, err
		}
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		certs = append(certs, cert)
	}
	return certs, nil
}
