// Package page renders the pages of the ticket shop. It embeds HTML templates, a style sheet and a few small scripts.
//
// Each page has a method of Pages that renders it, and a view struct (views.go) with the plain data that the server
// fills in. The package does no I/O, reads no clock and does not depend on the HTTP handlers.
//
// Every page works without JavaScript. The scripts in the static directory add countdowns, polling in the waiting room,
// the seat map, and verification of the waiting room's lottery.
//
// html/template escapes all text in a view. Policy returns the strict Content-Security-Policy that the server sends
// with each page. docs/internals/extending.md has the checklist for a new page.
//
// # Forms
//
//   - Forms send the CSRF token in the field csrf, and scripts in the header X-CSRF-Token.
//   - Pages reload their content in place, so a second GET must return the same as the first.
//   - Package brand translates the organizer's texts. A new text of an event needs a line in brand.EventTexts, and forms
//     must send indexes instead of names.
//   - What stands for a whole show uses Spec.WithShowTexts, and a list of dates eventinfo.DateLabel. A season is among
//     the dates that the client returns: leave it out with Spec.IsSeason.
//
// # Styles
//
// style.css begins with the design tokens. Colours meet WCAG AA with any poster and brand, and each price category and
// seat state also has a shape. The class online-only marks what the offline copy of a page with tickets must not have.
//
// # The first page
//
// Without a CDN, a frontend pays for each request in its busiest minute. So a visitor is in the waiting room after three
// requests, whose size TestBytesOfAnArrival limits, and the first page contains its styles and its script (inline.go,
// bundle.go). The cost is that browsers cannot cache those parts.
//
//   - Sections of style.css that such pages never need are marked "Not inline".
//   - A page with the bundle must load no other module, or live.js would run twice.
//   - In a rush, all visitors get the same event page, unless a cookie may change it. A new cookie counts as such until
//     mayChangeEventPage in package shop lists it.
//
// # Scripts
//
// A script that changes the hold sends the event holdfast:hold to the document, with the API's answer or null.
//
// A script that changes anything that matters calls announce of live.js, for screen readers. Do not rely on a
// role="status" that appears together with its text, and do not write the same text to a live region again.
package page
