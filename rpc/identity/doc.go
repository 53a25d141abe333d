// Package identity authenticates the programs of a cluster to each other with TLS 1.3 and certificates on both sides.
//
// A certificate names its program in SPIFFE form: spiffe://CLUSTER/ROLE/INSTANCE, for example
// spiffe://tickets.example.org/member/n1. It is signed by the cluster's own certificate authority; the operating
// system's root certificates are never trusted. Any tool that issues such certificates will do: package ca,
// step-ca, cert-manager or SPIRE.
//
// An Identity holds the certificate of this program. It reads its files again when they change. New connections use the
// new files at once. Open connections are closed when their peer's certificate has been revoked, its member has been
// removed, or its CA is no longer trusted.
//
// Certificates name roles instead of hosts, because addresses change and a shared secret has no roles. The files are
// polled, because notifications miss some ways of replacing a file. Online revocation would make nodes depend on a
// third party.
package identity
