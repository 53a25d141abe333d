package identity

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"
)

// Role is what a program does in the cluster. Package permission says what each role may do.
type Role string

const (
	Member   Role = "member"   // a node of the Raft cluster
	Edge     Role = "edge"     // a frontend for buyers, without the payment provider's secret key
	Payment  Role = "payment"  // a frontend that moves money and sends email
	Operator Role = "operator" // the command line and automation
	Monitor  Role = "monitor"  // a metrics scraper such as Prometheus; cannot use the cluster's API
)

// ServerName is a host name that package ca adds to every certificate, so that a single Prometheus job can
// verify them all.
const ServerName = "holdfast"

// Roles lists the roles that can connect to a member.
func Roles() []Role { return []Role{Member, Edge, Payment, Operator} }

// Name identifies a program, such as a node or a frontend. It is stored in the program's TLS certificate.
type Name struct {
	Cluster  string // the SPIFFE trust domain: a-z, 0-9, - . _
	Role     Role
	Instance string // distinguishes programs with the same role; for a member, the node's name
}

// String returns the name in SPIFFE form.
func (n Name) String() string {
	return "spiffe://" + n.Cluster + "/" + string(n.Role) + "/" + n.Instance
}

// NewName validates the parts and combines them into a Name. The error says which part is invalid.
func NewName(cluster string, role Role, instance string) (Name, error) {
	if _, err := spiffeid.TrustDomainFromString(cluster); err != nil || strings.Contains(cluster, "/") {
		return Name{}, fmt.Errorf("%q is not a cluster name: use a-z, 0-9, - . and _, for example tickets.example.org",
			cluster)
	}
	if !slices.Contains(Roles(), role) && role != Monitor {
		return Name{}, fmt.Errorf("%q is not a role: use member, edge, payment, operator or monitor", role)
	}
	if err := spiffeid.ValidatePathSegment(instance); err != nil {
		return Name{}, fmt.Errorf("%q cannot name an instance: use letters, digits, - . and _", instance)
	}
	return Name{cluster, role, instance}, nil
}

// nameOf reads the name of a certificate's owner.
func nameOf(cert *x509.Certificate) (Name, error) {
	id, err := x509svid.IDFromCert(cert)
	if err != nil {
		return Name{}, fmt.Errorf("the certificate has no SPIFFE name: %w", err)
	}
	role, instance, _ := strings.Cut(strings.TrimPrefix(id.Path(), "/"), "/")
	name, err := NewName(id.TrustDomain().Name(), Role(role), instance)
	if err != nil {
		return Name{}, fmt.Errorf("the certificate's name %s does not have the form spiffe://CLUSTER/ROLE/INSTANCE: %w",
			id, err)
	}
	return name, nil
}
