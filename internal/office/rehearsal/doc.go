// Package rehearsal directs a sale to simulated buyers, audits it, and writes its report. "holdfast rehearse" does that
// with a hidden copy of an event on a real site, and "holdfast demo" and "holdfast bench minute" on a cluster of their own.
//
// Start with Coordinator, which runs beside the cluster. The buyers are those of package crowd. They run on one or more
// load generators, and each load generator talks to the coordinator through the interface Site. docs/operating/rehearsals.md is the guide.
package rehearsal
