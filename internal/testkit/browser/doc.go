// Package browser tests the pages with a real browser: Debian's chromium, driven by chromedp. It is a separate Go
// module, so that programs which import holdfast do not depend on chromedp. .ci/browser says how to run the tests.
//
// The tests TestEngines… run in WebKitGTK and Firefox with the flag -engines, and TestOrca… with -orca. The method hears
// compares all that live regions have announced since its last call; it follows the DOM, and is no real screen reader.
// npm/compat.mjs refuses a feature that the oldest supported browsers lack. If a page works without that feature, add
// it to the script's list.
package browser
