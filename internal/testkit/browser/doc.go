// Package browser tests the pages with a real browser: Debian's chromium, driven by chromedp. It is a separate Go
// module, so that programs which import holdfast do not depend on chromedp. docs/internals/pages.md says how to run the tests.
package browser
