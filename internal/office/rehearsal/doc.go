// Package rehearsal directs a sale to simulated buyers, audits it, and writes its report. "holdfast rehearse" does that
// with a hidden copy of an event on a real site, and "holdfast demo" and "holdfast bench minute" on a cluster of their own.
//
// Start with Coordinator, which runs beside the cluster. The buyers are those of package crowd. They run on one or more
// load generators, and each load generator talks to the coordinator through the interface Site. docs/operating/scaling.md is the guide.
//
// The copy belongs to an organization of its own, so all that keeps organizations apart keeps it out of books and
// webhooks. A flag on the event would have to be remembered in every report. The test provider runs inside a frontend,
// so that the site need not reach the owner's laptop. The loss of a leader is only imitated, so that an owner cannot
// disturb the sales of other organizations.
package rehearsal
