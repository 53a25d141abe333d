package browser

import (
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// editorAtRest is true when the seating plan editor has carried out all changes, and has checked the result.
const editorAtRest = `document.querySelector('#plan:not([data-busy])')`

// inEditor returns a script that evaluates an expression with the editor's state, its stage, and the function frameOf.
func inEditor(expression string) string {
	return `Promise.all(['store', 'canvas', 'model'].map(name => import('/dashboard/static/plan-' + name + '.js')))
		.then(([{ state }, { stage, container }, { frameOf }]) => (` + expression + `))`
}

// onScreen returns a script that gives the pixel of a point of the drawing.
func onScreen(point string) string {
	return inEditor(`(({ x, y }, box) => [box.x + stage.x() + x * stage.scaleX(), box.y + stage.y() + y * stage.scaleY()])
		(` + point + `, container.getBoundingClientRect())`)
}

// handleOnScreen returns a script that gives the pixel of one of the selection's handles.
func handleOnScreen(name string) string {
	return fmt.Sprintf(`new Promise(drawn => window.requestAnimationFrame(drawn)).then(() => {
		const [stage] = window.Konva.stages;
		const { x, y } = stage.find('.%s').find(handle => handle.isVisible()).getAbsolutePosition();
		const box = stage.container().getBoundingClientRect();
		return [box.x + x, box.y + y];
	})`, name)
}

func itemNamed(name string) string {
	return fmt.Sprintf("state.drawing.items.find(item => item.name === %q)", name)
}

func middleOf(name string) string { return "frameOf(" + itemNamed(name) + ").middle" }

// point is in the unit of plans.
func point(x, y int) string { return fmt.Sprintf("({ x: %d, y: %d })", 10*x, 10*y) }

func seatOf(name string, row, seat int) string {
	return fmt.Sprintf("(at => ({ x: at[%d], y: at[%d] }))(%s.rows[%d].at)", 2*seat, 2*seat+1, itemNamed(name), row)
}

// planTab is an organizer in the seating plan editor. Each click, drag, key and filled input counts as one action.
type planTab struct{ *organizerTab }

func newPlanTab(t testing.TB) (planTab, *webtest.LiveShop) {
	if *images == "" {
		skipIfExternal(t)
	}
	other := moonlight()
	other.Name = "other"
	s := webtest.NewLiveShop(t, "", other)
	s.SetTime(time.Now())
	p := planTab{&organizerTab{tab: visit(t, s.URL, desktop)}}
	p.open(ownerLink(t, s))
	return p, s
}

// ownerLink gives the shop's organization an owner, and returns the path that signs her in.
func ownerLink(t testing.TB, s *webtest.LiveShop) string {
	for _, c := range []command.Command{
		&command.PutOrganization{Organization: holdfast.Organization{Name: "acme", PaymentAccounts: []string{"acct_sandbox"}}},
		&command.PutUser{User: holdfast.User{Organization: "acme", Email: "olga@example.org", Role: holdfast.RoleOwner}},
	} {
		must(t, conn.Of(s.Client()).SubmitToDirectory(t.Context(), c))
	}
	signer := staff.Service{Config: staff.Config{AddMAC: s.Secrets.AddMAC, Now: s.Now}}
	link, err := signer.Link(email.MustParse("olga@example.org"), time.Hour)
	must(t, err)
	return "/dashboard/signin/" + link
}

func (p planTab) rest() {
	p.t.Helper()
	p.until("the editor is at rest", editorAtRest)
}

func (p planTab) push(selector string) {
	p.t.Helper()
	p.click(selector)
	p.rest()
}

func (p planTab) add(preset string) { p.push("[data-add=" + preset + "]") }

// set changes the selection. The arguments are pairs of an input's name and what is typed or chosen.
func (p planTab) set(pairs ...string) {
	p.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		p.fields++
		isList := eval[bool](p.tab, fmt.Sprintf(`(input => {
			input.focus();
			if (!input.options) return input.select(), false;
			input.value = [...input.options].find(option => option.text.startsWith(%q)).value;
			return input.dispatchEvent(new Event('change'));
		})([...document.querySelectorAll('#plan-selection [name=%s]')].find(input => input.checkVisibility()))`, pairs[i+1], pairs[i]))
		if !isList {
			p.do("type "+pairs[i], chromedp.KeyEvent(pairs[i+1]+kb.Enter))
		}
		p.rest()
	}
}

// keys presses keys on the element that has the focus.
func (p planTab) keys(text string, modifiers ...kb.Modifier) {
	p.t.Helper()
	p.fields++
	p.do("press "+text, chromedp.KeyEvent(text, chromedp.KeyModifiers(modifiers...)))
	p.rest()
}

func (p planTab) newCategory(name string) {
	p.t.Helper()
	p.set("tier", "A new category")
	p.keys(name + kb.Enter)
}

// drag moves the pressed mouse through points of the drawing. With one point, it clicks.
func (p planTab) drag(points ...string) {
	p.t.Helper()
	var pixels [][2]float64
	for _, at := range points {
		pixels = append(pixels, eval[[2]float64](p.tab, onScreen(at)))
	}
	p.dragOnScreen(pixels...)
}

func (p planTab) dragOnScreen(pixels ...[2]float64) {
	p.t.Helper()
	p.clicks++
	mouse := func(kind input.DispatchMouseEventType, at [2]float64) {
		p.do("use the mouse", chromedp.MouseEvent(kind, at[0], at[1], chromedp.ButtonLeft, chromedp.ClickCount(1)))
	}
	p.eval("wait for the canvas", `new Promise(requestAnimationFrame)`)
	mouse("mousePressed", pixels[0])
	for _, at := range pixels[1:] {
		mouse("mouseMoved", at)
	}
	mouse("mouseReleased", pixels[len(pixels)-1])
	p.rest()
}

// dragHandle drags one of the selection's handles by some pixels.
func (p planTab) dragHandle(name string, x, y float64) {
	p.t.Helper()
	at := eval[[2]float64](p.tab, handleOnScreen(name))
	p.dragOnScreen(at, [2]float64{at[0] + x/2, at[1] + y/2}, [2]float64{at[0] + x, at[1] + y})
}

func (p planTab) want(what, expression, want string) {
	p.t.Helper()
	if got := eval[string](p.tab, inEditor("String("+expression+")")); got != want {
		p.shoot("wrong-" + what)
		p.t.Errorf("%s: %s, want %s", what, got, want)
	}
}

func (p planTab) upload(selector, name string, content []byte) {
	p.t.Helper()
	path := filepath.Join(p.t.TempDir(), name)
	must(p.t, os.WriteFile(path, content, 0o600))
	p.click("[data-do=file]")
	p.do("choose "+name, chromedp.SetUploadFiles(chromedp.CSS(selector), []string{path}))
	p.until("the dialog is closed", `!document.querySelector('dialog[open]')`)
	p.rest()
}

func (p planTab) save() {
	p.t.Helper()
	p.press(".plan-bar > .plan-save", "The seating plan is saved")
	p.rest()
}

// finish checks a new plan, saves it, and sells one of its seats on a phone.
func (p planTab) finish(s *webtest.LiveShop, name, capacity string, actionsMax int, ticket string) {
	p.t.Helper()
	p.want("problems", "state.report.problems.map(problem => problem.text)", "")
	p.want("capacity", "document.querySelector('#plan-capacity').textContent", capacity)
	p.look(name + "-drawn")
	p.save()
	p.t.Logf("the %s took %d actions", name, p.clicks+p.fields)
	if p.clicks+p.fields > actionsMax {
		p.t.Errorf("want at most %d actions", actionsMax)
	}
	p.open("/dashboard/new")
	p.fill("title", "Moonlight", "starts", time.Now().AddDate(0, 0, 30).Format("2006-01-02T15:04"), "venue.pick", name+"/Standard")
	p.press("#continue", "The draft is created")
	p.press(`#menu a[href$="/edit/publish"]`, "Publish")
	p.press("[name=open]", "published and on sale")

	buyer := visit(p.t, s.URL, phone)
	buyer.openUntil("/e/"+eventName+"/seats", "the sale", `document.querySelector('#best')`)
	buyer.until("the map is ready", `document.body.dataset.ready`)
	buyer.check(name + "-on-a-phone")
	buyer.do("take the best seats", click("#best button"))
	buyer.payWith("pm_card_visa", "ada@example.org")
	buyer.orderShown()
	buyer.until("the ticket", shows(ticket))
	buyer.wellBehaved()
}

func TestDrawATheatre(t *testing.T) {
	p, s := newPlanTab(t)
	p.saveVenue("Theatre", "Leeds", "Europe/London")
	p.look("plan-empty")
	p.clicks = 0
	p.fields = 0
	p.add("stage")
	p.add("rows")
	p.set("name", "Stalls", "rows", "20", "seats", "26-34", "curve", "20", "aisles", "middle",
		"rowNames", "A, B, C without I and O", "numbering", "5 3 1 2 4 6")
	p.push("[data-do=fit]")
	p.add("curve")
	p.set("name", "Balcony", "rows", "8", "seats", "33-39", "aisles", "8, 25")
	p.newCategory("Balcony")
	p.add("box")
	p.want("a box is sold whole", "document.querySelector('[name=whole]').checked", "true")
	p.set("seats", "3", "turn", "75")
	p.newCategory("Box")
	p.drag(middleOf("Box 1"), point(-400, 400), point(-480, 260))
	p.push("[data-do=mirror-x]")
	p.add("entrance")

	p.push("[data-mode=seats]")
	p.drag(seatOf("Stalls", 0, 0))
	p.push("[data-mark=wheelchair]")
	p.drag(seatOf("Stalls", 0, 1))
	p.push("[data-mark=companion]")
	p.drag(seatOf("Stalls", 19, 0))
	p.keys("r")
	p.push("[data-mark=restricted]")
	p.look("theatre-seats")
	p.want("the last row", itemNamed("Stalls")+".rows.slice(-1).map(row => [row.label, row.seats[0], row.seats.at(-1), row.marks[0]])", "V,33,34,8")
	p.push("[data-mode=arrange]")
	p.drag(middleOf("Balcony"))
	p.cardForDocs("editor-seatmap.png", "#plan")
	p.finish(s, "theatre", "900", 60, "Stalls")

	party := visit(t, s.URL, phone)
	party.open("/e/" + eventName + "/seats")
	party.until("the map is ready", `document.body.dataset.ready`)
	party.openSection(eval[int](party, `+[...document.querySelectorAll('.sections a[data-section]')]
		.find(link => link.textContent.includes('Box 2')).dataset.section`))
	party.do("take one seat of a box", click(`.seat[aria-label*="Box 2"]`))
	party.until("the whole box is held", `document.querySelectorAll('#held-units li').length === 6`)
	party.check("box-on-a-phone")
	party.wellBehaved()
}

func TestDrawAnIceArena(t *testing.T) {
	p, s := newPlanTab(t)
	p.saveVenue("Arena", "Leeds", "Europe/London")
	p.clicks = 0
	p.fields = 0
	p.add("rink")
	p.add("rows")
	p.set("name", "A", "rows", "18", "seats", "24", "rowNames", "1, 2, 3")
	p.push("[data-do=zoom-out]")
	p.drag(middleOf("A"), point(-300, 850), point(-675, 850))
	p.push("[data-do=duplicate]")
	p.push("[data-do=duplicate]")
	p.add("corner")
	p.set("name", "D", "rows", "14", "rowNames", "1, 2, 3")
	p.newCategory("Corner")
	p.push("[data-do=zoom-out]")
	p.drag(middleOf("D"), point(-1100, 800), point(-1290, 800))
	p.push("[data-do=mirror-x]")
	p.drag(point(-1900, 1400), point(0, 1000), point(1900, 560))
	p.push("[data-do=mirror-y]")
	p.add("rows")
	p.set("name", "Away", "rows", "16", "seats", "38", "aisles", "middle", "rowNames", "1, 2, 3", "turn", "-90")
	p.newCategory("Away")
	p.drag(middleOf("Away"), point(1300, 100), point(1400, 0))
	p.add("standing")
	p.set("name", "Terrace", "capacity", "1688", "height", "950", "width", "450")
	p.newCategory("Terrace")
	p.drag(middleOf("Terrace"), point(-1300, 100), point(-1400, 0))
	p.add("box")
	p.newCategory("Box")
	p.push("[data-do=fit]")
	p.drag(middleOf("Box 1"), point(-200, 1300), point(-440, 1230))
	for range 5 {
		p.keys("d", kb.ModifierCtrl)
	}
	p.add("entrance")
	p.add("bar")
	p.drag(middleOf("Bar"), point(700, 1300), point(900, 1290))
	p.push("[data-do=fit]")
	p.push("[data-do=order]")
	p.look("arena-order")
	p.push("[data-do=order]")
	p.finish(s, "arena", "6,000", 120, "Arena, Leeds")
}

func TestTheEditorLosesNothing(t *testing.T) {
	p, _ := newPlanTab(t)
	p.saveVenue("Hall", "Leeds", "Europe/London")
	const size = `state.drawing.items.map(item => [item.name, item.rows.length, item.form?.seats, item.turn].join(' '))`
	p.add("rows")
	pixelsPerSeat := 250 * eval[float64](p.tab, inEditor("stage.scaleX()"))
	p.dragHandle("bottom-right", 4*pixelsPerSeat, 2.4*pixelsPerSeat)
	p.want("a resized block", size, "Block A 12 24 0")
	p.dragHandle("rotater", 2000, 26+6*1.2*pixelsPerSeat)
	p.want("a turned block", size, "Block A 12 24 90")
	p.keys("z", kb.ModifierCtrl)
	p.set("seats", "many")
	p.untilText("the mistake is named", "#plan-message", "is not a number of seats")
	p.want("after undo and a mistake", size, "Block A 12 24 0")

	p.push("[data-do=duplicate]")
	p.set("name", "Block A", "x", "300")
	p.untilText("the repeated name is shown", "#plan-problems", `"Block A" appears twice`)
	p.untilText("the overlap is shown", "#plan-problems", "overlap Block A")
	p.look("plan-problems")
	p.push(".plan-bar > .plan-save")
	p.untilText("the plan is refused", "#plan-message", "appears twice")
	p.set("name", "<b>Rang</b>", "x", "900")

	var floorPlan strings.Builder
	must(t, png.Encode(&floorPlan, image.NewGray(image.Rect(0, 0, 40, 30))))
	p.upload("#plan-image", "floor.png", []byte(floorPlan.String()))
	p.press("h1 a", "Seating plans of Hall")
	p.press(`a.button[href*="/venues/plan"]`, "These are your unsaved changes")
	p.rest()
	p.want("the draft", size+" + stage.findOne('Image').width()", "Block A 12 24 0,<b>Rang</b> 12 24 040")
	p.push("[data-do=remove-backdrop]")
	p.save()

	colleague := planTab{&organizerTab{tab: p.anotherTab()}}
	colleague.open(eval[string](p.tab, "location.pathname + location.search"))
	colleague.rest()
	colleague.add("tables")
	colleague.push("[data-mode=seats]")
	colleague.drag(seatOf("Tables", 0, 0))
	colleague.keys(kb.Delete)
	colleague.look("plan-tables")
	colleague.save()
	p.toFront()
	p.add("bar")
	p.push(".plan-bar > .plan-save")
	p.untilText("the second plan is refused", "#plan-message", "A colleague has saved")
	p.eval("agree to questions", "void (window.confirm = () => true)")
	p.click("[data-do=file]")
	p.look("plan-file")
	p.press("[data-do=discard]", "623")
	p.wellBehaved()
}

func TestEachTabKeepsItsOwnDraft(t *testing.T) {
	p, _ := newPlanTab(t)
	p.saveVenue("Hall", "Leeds", "Europe/London")
	p.add("rows")
	p.save()
	path := eval[string](p.tab, "location.pathname + location.search")
	const names = "state.drawing.items.map(item => item.name)"
	// Transactions run in their order, so this one waits for those that store the draft.
	const stored = `import('/dashboard/static/plan-draft.js').then(({ inStorage }) => inStorage(store => store.count()))`
	reopen := func(p planTab, want string) {
		t.Helper()
		p.toFront()
		p.eval("wait for the draft", stored)
		p.open(path)
		p.rest()
		p.want("the drawing", names, want)
	}
	second := planTab{&organizerTab{tab: p.anotherTab()}}
	second.open(path)
	second.rest()
	second.add("bar")
	p.toFront()
	p.add("stage")
	reopen(second, "Block A,Bar")
	reopen(p, "Block A,Stage")
	p.save()
	p.want("the saved plan", names, "Block A,Stage")
	reopen(second, "Block A,Bar")
	second.untilText("the other tab's plan is named", "#plan-message", "has saved this plan since")
	if drafts := eval[int](second.tab, stored); drafts != 1 {
		t.Errorf("the browser keeps %d drafts, want 1", drafts)
	}
}

func TestASmallBoxIsDraggedAndCopiedWithItsBlockedSeat(t *testing.T) {
	p, _ := newPlanTab(t)
	p.saveVenue("Hall", "Leeds", "Europe/London")
	p.add("box")
	p.push("[data-mode=seats]")
	p.drag(seatOf("Box 1", 0, 1))
	p.push("[data-mark=blocked]")
	p.push("[data-mode=arrange]")
	p.drag(middleOf("Box 1"))
	for range 5 {
		p.push("[data-do=zoom-out]")
	}
	p.drag(middleOf("Box 1"), point(0, 300), point(0, 600))
	p.want("the dragged box", itemNamed("Box 1")+".rows.map(row => row.at[1] > 5000)", "true,true")
	p.push("[data-do=duplicate]")
	p.save()
	p.want("the blocked seats", "state.drawing.items.map(item => item.rows[0].marks.indexOf(16))", "1,1")
	p.wellBehaved()
}

func TestADinnerIsDrawnWithinTheLimits(t *testing.T) {
	p, _ := newPlanTab(t)
	p.saveVenue("Hall", "Leeds", "Europe/London")
	const tables = `state.drawing.items.map(item => [item.form.firstRow, item.rows.at(-1).label, state.drawing.tiers[item.tier - 1].name].join(' '))`
	p.add("tables")
	p.newCategory("Mistake")
	p.newCategory("Gold")
	p.push("[data-do=duplicate]")
	p.add("tables")
	p.set("tier", "Standard", "rows", "9")
	p.look("plan-unused-category")
	p.push(`[aria-label="Remove price category 2"]`)
	p.want("the price categories", "state.drawing.tiers.map(tier => tier.name)", "Standard,Gold")
	const drawn = "Table 1 Table 6 Gold,Table 7 Table 12 Gold,Table 13 Table 21 Standard"
	p.want("the tables", tables, drawn)

	p.push("[name=whole]")
	p.push(".plan-bar > .plan-save")
	p.untilText("72 seats are too many for a box", "#plan-message", "at most 64 seats")
	p.want("the refused plan", tables, drawn)
	p.set("rows", "1")
	p.save()
	p.want("what is sold whole", "state.drawing.items.filter(item => item.whole).map(item => item.rows[0].label)", "Table 13")

	p.upload("#plan-upload", "huge.yaml", []byte("{tiers: [Gold], sections: [{name: All, tier: Gold, rows: 1-1000 x 201}]}"))
	p.untilText("the file is refused", "#plan-message", "at most 200,000 numbered seats")
	p.want("capacity", "document.querySelector('#plan-capacity').textContent", "104")
	p.wellBehaved()
}

func TestAPlanOnSaleIsEditedByKeyboard(t *testing.T) {
	p, s := newPlanTab(t)
	p.open("/dashboard/new")
	p.fill("title", "Moonlight", "starts", time.Now().AddDate(0, 0, 30).Format("2006-01-02T15:04"), "venue.time_zone", "UTC",
		"venue.name", "Hall")
	p.press("#continue", "The draft is created")
	p.press(`#menu a[href$="/edit/publish"]`, "Publish")
	p.press("[name=open]", "published and on sale")
	p.open("/dashboard/events/" + eventName + "/edit/seating")
	p.press(`a[href$="/edit/seats"]`, "this order stays")
	p.rest()
	p.tabTo("the button for tables", `document.activeElement.dataset.add === 'tables'`)
	p.keys(kb.Enter)
	p.tabTo("the drawing", `document.activeElement.id === 'plan-canvas'`)
	before := eval[int](p.tab, inEditor(itemNamed("Tables")+".rows[0].at[0]"))
	p.keys(kb.ArrowRight + kb.ArrowRight + "rl")
	p.want("the tables have moved", fmt.Sprintf("Math.abs(%s.rows[0].at[0] - %d - 100) < 3", itemNamed("Tables"), before), "true")
	p.keys("nn" + "2" + kb.ArrowDown + kb.ArrowDown + kb.ArrowRight + " ")
	p.untilText("the seat is spoken", "#plan-spoken", "Stalls, B, seat 2, Stalls, selected")
	before = eval[int](p.tab, inEditor(seatOf("Stalls", 1, 1)+".y"))
	p.keys(kb.ArrowDown, kb.ModifierCtrl)
	p.want("the seat has moved", fmt.Sprint(seatOf("Stalls", 1, 1), ".y - ", before), "50")
	p.tabTo("the box for blocking", `document.activeElement.dataset.mark === 'blocked'`)
	p.keys(" ")
	p.keys("s", kb.ModifierCtrl)
	p.untilText("the review", "#plan-review", "Capacity")
	p.look("plan-review")
	p.tabTo("the confirmation", `document.activeElement.name === 'confirm'`)
	p.do("confirm", chromedp.KeyEvent(kb.Enter))
	p.until("the plan is saved", shows("Blocked: 1 seat.")+" && "+shows("504"))
	p.wellBehaved()

	buyer := visit(t, s.URL, phone)
	buyer.openUntil("/e/"+eventName+"/seats?section=2", "the tables", `document.querySelector('main').textContent.includes('Tables')`)
	buyer.until("their seats can be pressed", `document.querySelector('.seat[aria-label*="Table 5"]')`)
	buyer.check("tables-on-a-phone")
	buyer.wellBehaved()

	buyer.open("/e/" + eventName + "/seats")
	buyer.until("the map is ready", `document.body.dataset.ready`)
	buyer.do("take the best seats", click("#best button"))
	buyer.payWith("pm_card_visa", "ada@example.org")
	buyer.orderShown()
	p.toFront()
	p.open("/dashboard/events/" + eventName + "/edit/seats")
	p.rest()
	p.drag(middleOf("Stalls"))
	p.keys(kb.ArrowRight)
	p.want("the message after a move", "document.querySelector('#plan-message').textContent", "")
	p.keys(kb.Delete)
	p.untilText("the sold seat is named at once", "#plan-message", "is sold or in a basket")
}

// Firefox gives a test's script its own copies of the modules, so this test reads the inputs and not the editor's state.
func TestEnginesDrawAPlan(t *testing.T) {
	const hasFloorPlan = editorAtRest + " && window.Konva.stages[0].findOne('Image').width() === 40"
	value := func(name string) string { return "Number(document.querySelector('#plan [name=" + name + "]').value)" }
	inEachEngine(t, func(t *testing.T, w *window) {
		s := webtest.NewLiveShop(t, "", moonlight())
		w.open(s.URL + ownerLink(t, s))
		w.open(s.URL + "/dashboard/organization/venues")
		w.eval(`void Object.entries({ name: 'Hall', time_zone: 'UTC' }).forEach(([name, value]) => document.querySelector('main [name=' + name + ']').value = value)`)
		w.click("[value=save]")
		w.click(`a.button[href*="/venues/plan"]`)
		for _, preset := range []string{"stage", "curve"} {
			w.until("the editor is at rest", editorAtRest)
			w.click("[data-add=" + preset + "]")
		}
		w.until("the block is there", editorAtRest+" && "+shows("180"))
		before := w.eval(value("y"))
		w.dragDown(handleOnScreen("bottom-center")+".then(([x, y]) => [x, y - 40])", 60)
		w.until("the block has moved", editorAtRest+" && "+value("y")+" > "+before+" && "+value("rows")+" === 6")
		w.dragDown(handleOnScreen("bottom-center"), 60)
		w.until("the handle has added rows", editorAtRest+" && "+value("rows")+" > 6")
		w.click("[data-do=undo]")
		w.until("undo has removed them", editorAtRest+" && "+value("rows")+" === 6")
		w.eval(`void document.querySelector('#plan-canvas').focus()`)
		w.command("PerformActions", "POST /actions", map[string]any{"actions": []any{map[string]any{
			"type": "key", "id": "keyboard", "actions": []map[string]any{{"type": "keyDown", "value": "r"}, {"type": "keyUp", "value": "r"}},
		}}})
		w.until("a key has turned the block", editorAtRest+" && "+value("turn")+" === 15")
		w.eval(`new Promise(resolve => {
			const canvas = Object.assign(document.createElement('canvas'), { width: 40 });
			canvas.getContext('2d').fillRect(0, 0, 9, 9);
			canvas.toBlob(resolve);
		}).then(image => {
			const chosen = new DataTransfer();
			chosen.items.add(new File([image], 'floor.png'));
			return Object.assign(document.querySelector('#plan-image'), { files: chosen.files }).dispatchEvent(new Event('change'));
		})`)
		w.until("the floor plan is shown", hasFloorPlan)
		w.look("engine-plan")
		w.open(strings.Trim(w.eval("location.origin + location.pathname"), `"`) + "?venue=hall")
		w.until("the draft is back", editorAtRest+" && "+shows("unsaved changes"))
		w.until("the floor plan is back", hasFloorPlan)
		w.click(".plan-bar > .plan-save")
		w.until("the plan is saved", shows("The seating plan is saved")+" && "+shows("180"))
	})
}

// dragDown drags the mouse down from the pixel that a script gives.
func (w *window) dragDown(script string, pixels int) {
	w.t.Helper()
	var at [2]float64
	must(w.t, json.Unmarshal([]byte(w.eval(script)), &at))
	moveTo := func(down int) map[string]any {
		return map[string]any{"type": "pointerMove", "x": int(at[0]), "y": int(at[1]) + down}
	}
	w.command("PerformActions", "POST /actions", map[string]any{"actions": []any{map[string]any{
		"type": "pointer", "id": "mouse", "actions": []map[string]any{
			moveTo(0), {"type": "pointerDown", "button": 0}, moveTo(pixels / 2), moveTo(pixels), {"type": "pointerUp", "button": 0},
		}}}})
}
