package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/page/sample"
)

func TestALongWordInATitleIsNeverCutOff(t *testing.T) {
	v := visit(t, serveSamples(t), phone)
	seen := map[string]bool{}
	for _, state := range sample.All() {
		kind, _, _ := strings.Cut(state.Name, "-")
		if seen[kind] {
			continue
		}
		seen[kind] = true
		v.open("/state/" + state.Name)
		cut := eval[[]string](v, fmt.Sprintf(`{
			const walker = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT), titles = [];
			while (walker.nextNode()) if (walker.currentNode.data.includes(%[1]q)) titles.push(walker.currentNode);
			for (const title of titles) title.data = title.data.replace(%[1]q, 'Donaudampfschifffahrtsgesellschaftskapitänsball');
			titles.filter(title => {
				const range = new Range();
				range.selectNode(title);
				const box = title.parentElement.closest('.ticket, .card, main').getBoundingClientRect();
				return range.getBoundingClientRect().right > box.right;
			}).map(title => title.parentElement.outerHTML)
		}`, sample.Head().Title))
		if len(cut) > 0 {
			t.Errorf("%s cuts off the title in %q", state.Name, cut)
		}
	}
}

func TestTheWaitingRoomSaysOneSentence(t *testing.T) {
	v := visit(t, serveSamples(t), phone)
	for state, want := range map[string]string{
		"before-draw": "same chance", "before-presale": "The presale starts", "waiting": "You keep your position",
		"delayed": "The wait has grown", "all-reserved": "reserved by other buyers", "requeued": "another turn soon",
	} {
		v.open("/state/queue-" + state)
		// The sample's polls fail.
		got := eval[[]string](v, `document.querySelector('[data-show=offline]').remove();
			[...document.querySelectorAll('.sentence p')].filter(p => p.checkVisibility()).map(p => p.textContent)`)
		if len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s says %q, want only a sentence with %q", state, got, want)
		}
	}
}

func TestTicketsAreSwipedAndAnAddOnTakesOneLine(t *testing.T) {
	v := visit(t, serveSamples(t), phone)
	v.open("/state/order-add-ons")
	const inView = `[...document.querySelectorAll('.ticket .stub img')].map(code => code.getBoundingClientRect())
		.map(box => box.left < innerWidth && box.right > 0).join()`
	v.until("only the first code is in view", inView+` === 'true,false'`)
	v.touch("swipe", []float64{340, 400}, []float64{260, 400}, []float64{160, 400}, []float64{60, 400})
	v.until("only the second code is in view", inView+` === 'false,true'`)
	if height := eval[float64](v, `document.querySelector('.extras li').offsetHeight`); height > 60 {
		t.Errorf("an add-on is %v pixels high", height)
	}
	v.do("open the add-on", click(".extras summary"))
	v.until("its code is shown", `document.querySelector('.extras img').checkVisibility()`)
}

func TestTheMapShowsHowFullEachSectionIs(t *testing.T) {
	const side = 40
	percentTaken := []int{0, 70, 94}
	s := testShop(t, func(spec *eventspec.Spec) {
		spec.Queue.Enabled = false
		spec.Sections = nil
		for tier := range holdfast.TierIndex(len(percentTaken)) {
			section := eventspec.Section{Name: fmt.Sprint("Block ", tier), Tier: eventspec.TierOf(tier)}
			for row := range side {
				section.Rows = append(section.Rows, eventspec.Row{Label: fmt.Sprint(row + 1), First: 1, Seats: side})
			}
			spec.Sections = append(spec.Sections, section)
		}
	})
	v := visit(t, s.URL, phone)
	v.open("/e/" + eventName + "/seats")
	v.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
	// Whether a large part of the canvas has the whole colour of each tier.
	const isStrong = `(() => {
		const canvas = document.querySelector('canvas');
		const pixels = new Uint32Array(canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.buffer);
		return [0, 1, 2].map(tier => {
			const rgb = getComputedStyle(canvas).getPropertyValue('--t' + tier).match(/\w\w/g);
			const pixel = parseInt('ff' + rgb.reverse().join(''), 16);
			return pixels.filter(p => p === pixel).length > pixels.length / 50;
		}).join();
	})()`
	v.until("all sections have their whole colour", isStrong+" === 'true,true,true'")
	var taken []holdfast.SeatIndex
	for i, percent := range percentTaken {
		for seat := range side * side * percent / 100 {
			taken = append(taken, holdfast.SeatIndex(i*side*side+seat))
		}
	}
	must(t, conn.Of(s.Client()).Send(t.Context(), s.Event, &command.Block{Seats: taken}))
	v.until("the full ones fade", isStrong+" === 'true,false,false'")
	const steps = `[...document.querySelectorAll('.sections li')].map(li => li.className).join() === ',some,few'`
	v.until("the list has the same steps", steps+` && document.querySelector('.key').checkVisibility()`)
	v.check("map-filling")

	plain := phone
	plain.noScripts = true
	v = visit(t, s.URL, plain)
	v.open("/e/" + eventName + "/seats")
	v.until("the page without scripts has them too", steps+` && document.querySelector('.venue .few path')`)
}
