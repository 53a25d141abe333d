// Package page renders the pages of the ticket shop. It embeds HTML templates, a style sheet and a few small scripts.
//
// Each page has a method of Pages that renders it, and a view struct (views.go) with the plain data that the server
// fills in. The package does no I/O, reads no clock and does not depend on the HTTP handlers.
//
// Every page works without JavaScript. The scripts in the static directory add countdowns, polling in the waiting room,
// the seat map, and verification of the waiting room's lottery.
//
// html/template escapes all text in a view. Policy returns the strict Content-Security-Policy that the server sends
// with each page. See docs/internals/pages.md for more.
package page
