package browser

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

func posterFile(t *testing.T, width, height int) []byte {
	poster := image.NewRGBA(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			poster.SetRGBA(x, y, color.RGBA{R: uint8(x / 7), G: uint8(y / 4), B: uint8(x ^ y), A: 255})
		}
	}
	var file bytes.Buffer
	must(t, jpeg.Encode(&file, poster, nil))
	return file.Bytes()
}

// requestsBeforePolls lists what a page has requested after itself, apart from polls and without the image's hash.
const requestsBeforePolls = `performance.getEntriesByType('resource').map(r => r.name.replace(/.*\/|v=\w+&/g, ''))
	.filter((name, i, all) => name !== 'queue' || i === all.indexOf(name)).sort().join(' ')`

const recordBlocked = `window.blocked = [];
	addEventListener('securitypolicyviolation', e => blocked.push(e.violatedDirective))`

func TestArrivalTakesThreeRequestsAndOneImage(t *testing.T) {
	poster := posterFile(t, 1600, 900)
	s := testShop(t, func(e *eventspec.Spec) {
		e.Details.Image = eventspec.Image{Hash: sha256.Sum256(poster), Width: 1600, Height: 900}
	})
	s.PutImage(poster)
	s.PauseQueue()
	densePhone := phone
	densePhone.density = 3
	for _, inARush := range []bool{false, true} {
		for _, screen := range []screen{densePhone, desktop} {
			v := visit(t, s.URL, screen)
			v.beforeEveryPage("record what the policy blocks", recordBlocked)
			if inARush {
				v.open("/find") // the visitor has been here before
				rush(t, s.URL)
			}
			v.open("/e/" + *event)
			v.until("the image is shown", `document.querySelector('img.image').naturalWidth > 0`)
			isShared := eval[bool](v, `document.querySelector('[name=csrf]').content === 'shared'`)
			if isShared != inARush {
				t.Errorf("in a rush: %t; the page is shared: %t", inARush, isShared)
			}
			v.shoot(fmt.Sprint("arrival-event-", inARush))
			v.do("join", click("#join button"))
			v.until("the visitor has a place", `document.querySelector('.crumb img')?.naturalWidth > 0 &&
				document.querySelector('form.leave') !== null`)
			v.shoot(fmt.Sprint("arrival-queue-", inARush))
			if got, want := eval[string](v, requestsBeforePolls), "image?w=800 queue shared?lang=en"; got != want {
				t.Errorf("%s, in a rush: %t: the page requested %q, want %q", screen.name, inARush, got, want)
			}
			if blocked := eval[string](v, `blocked.join()`); blocked != "" {
				t.Errorf("the policy has blocked %s", blocked)
			}
			v.wellBehaved()
		}
	}
}

// A visitor whose entry is gone gets the join screen, which is self-contained, into a page that is not.
func TestRefreshIgnoresInlineStyles(t *testing.T) {
	v := visit(t, testShop(t, nil).URL, desktop)
	v.beforeEveryPage("record what the policy blocks", recordBlocked)
	v.open("/find")
	const anyBuildsScript = "/static/refresh-0000000000000000.js"
	v.eval("refresh", fmt.Sprintf(`void import(%q).then(m => m.refresh('/e/%s/queue'))
		.then(() => setTimeout(() => { window.done = true; }, 200))`, anyBuildsScript, *event))
	v.until("the join screen is shown", `window.done === true && document.querySelector('#join') !== null`)
	if blocked := eval[string](v, `blocked.join()`); blocked != "" {
		t.Errorf("the policy has blocked %s", blocked)
	}
}

func TestCountdownWritesOnlyWhenItsTextChanges(t *testing.T) {
	v := visit(t, serveSamples(t), phone)
	v.open("/state/event-queue-opens")
	v.eval("watch the countdown", `window.texts = [];
		new MutationObserver(([change]) => texts.push(change.target.textContent))
			.observe(document.querySelector('.countdown[data-remaining]'), { childList: true })`)
	v.until("it has been written three times", `texts.length >= 3`)
	if !eval[bool](v, `new Set(texts).size === texts.length`) {
		t.Errorf("it was written with %s", eval[string](v, `texts.join()`))
	}
}
