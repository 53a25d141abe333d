package identity

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file ends the certificates of removed members. It needs no revocation list, so it works without the CA,
// which may have been on the removed machine.

// machineUnit is the organizational unit of the certificates that a machine has besides, or as, that of its member.
const machineUnit = "holdfast machine"

// Subject returns the subject of a certificate that is first issued at the given time. A renewal must keep it, so that
// it ends with the certificate that it renews. If ofMachine is true, the certificate ends with the member that is called
// like instance, whatever its role.
func Subject(instance string, issued time.Time, ofMachine bool) pkix.Name {
	subject := pkix.Name{CommonName: instance, SerialNumber: strconv.FormatInt(issued.UnixMilli(), 10)}
	if ofMachine {
		subject.OrganizationalUnit = []string{machineUnit}
	}
	return subject
}

// endsWith reports whether a removal ends the certificate, which has the given name.
func endsWith(cert *x509.Certificate, name Name, removal holdfast.Removal) bool {
	if name.Instance != removal.Name {
		return false
	}
	issuedMs, err := strconv.ParseInt(cert.Subject.SerialNumber, 10, 64)
	if err != nil { // of another tool
		issuedMs = cert.NotBefore.UnixMilli()
	}
	ofMember := name.Role == Member || slices.Contains(cert.Subject.OrganizationalUnit, machineUnit)
	return ofMember && issuedMs <= removal.AtMs
}

// EndsWith reports whether the removal would end this program's own certificate.
func (i *Identity) EndsWith(removal holdfast.Removal) bool {
	own := i.current.Load()
	return endsWith(own.svid.Certificates[0], own.name, removal)
}

// AddRemovals stops trusting the certificates of removed members, and the tokens that they have signed. It closes their
// connections. Earlier removals stay, so a list that is out of date does no harm.
func (i *Identity) AddRemovals(removals []holdfast.Removal) {
	i.mu.Lock()
	before := i.removals
	after := holdfast.MergeRemovals(before, removals)
	i.removals = after
	i.mu.Unlock()
	if !slices.Equal(before, after) {
		i.applyNewTrust()
	}
}

// Verify checks a peer's certificate chain, leaf first, as it was at the given time, and returns the peer's name. It
// fails if the certificate has been revoked or its member removed, even after that time.
func (i *Identity) Verify(certs []*x509.Certificate, at time.Time) (Name, error) {
	name, err := i.current.Load().verify(certs, at)
	if err != nil {
		return Name{}, err
	}
	i.mu.Lock()
	removals := i.removals
	i.mu.Unlock()
	if slices.ContainsFunc(removals, func(r holdfast.Removal) bool { return endsWith(certs[0], name, r) }) {
		return Name{}, fmt.Errorf("the certificate has ended, because %s was removed from the cluster", name.Instance)
	}
	return name, nil
}
