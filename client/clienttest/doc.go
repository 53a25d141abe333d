// Package clienttest runs a Holdfast cluster inside a test, for programs that use package client. It is the real
// server, with one member whose disk and network are in memory, and it starts in milliseconds. Connections use TLS, so
// a call that the client's role may not make is denied, as in production.
//
// Two things differ from production, so that tests give the same result on every run. The cluster's clocks start at
// 2026-01-01 00:00 UTC and stand still until Advance. And the cluster does not run waiting rooms by itself: open them
// through Organizer, draw them with DrawQueue, and admit visitors with AdvanceQueue.
//
// Like net/http/httptest, the package panics if it cannot set something up. It works with testing/synctest.
package clienttest
