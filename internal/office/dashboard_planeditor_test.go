package office_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/planeditor"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// planTab does what the scripts of the seating plan editor do.
type planTab struct {
	*browser
	path   string
	values url.Values
	planeditor.Drawing
	OrderIsFixed bool
}

type planAnswer struct {
	Error, Review, Location string
	Drawing                 *planeditor.Drawing
}

func (b *browser) openPlan(path string) *planTab {
	b.Helper()
	f := b.form(path)
	var start struct {
		Drawing      planeditor.Drawing
		Version      string
		OrderIsFixed bool
	}
	b.must(json.Unmarshal([]byte(f.find(`(?s)id="plan-start">(.*?)</script>`)), &start))
	f.values.Set("version", start.Version)
	return &planTab{b, path, f.values, start.Drawing, start.OrderIsFixed}
}

// ask sends the drawing with an action. The other arguments are pairs of a field and its value.
func (p *planTab) ask(action string, pairs ...string) (answer planAnswer) {
	p.Helper()
	drawing, err := json.Marshal(p.Drawing)
	p.must(err)
	pairs = append(pairs, "action", action, "drawing", string(drawing))
	for i := 0; i < len(pairs); i += 2 {
		p.values.Set(pairs[i], pairs[i+1])
	}
	response, err := p.http.PostForm(p.url+p.path, p.values)
	p.must(err)
	defer func() { p.must(response.Body.Close()) }()
	p.must(json.NewDecoder(response.Body).Decode(&answer))
	if (answer.Error == "") != (response.StatusCode == 200) {
		p.Fatalf("%s: status %d with the error %q", action, response.StatusCode, answer.Error)
	}
	return answer
}

// take replaces the drawing by that of an answer.
func (p *planTab) take(answer planAnswer) *planTab {
	p.Helper()
	if answer.Drawing == nil {
		p.Fatalf("no drawing: %s", answer.Error)
	}
	p.Drawing = *answer.Drawing
	return p
}

// save saves the drawing, and confirms a review, which must have some texts. It returns the next page.
func (p *planTab) save(texts ...string) page {
	p.Helper()
	answer := p.ask("save")
	for _, text := range texts {
		if !strings.Contains(answer.Review, text) {
			p.Fatalf("the answer lacks %q: %+v", text, answer)
		}
	}
	if token := regexp.MustCompile(`name="confirm" value="(\w+)"`).FindStringSubmatch(answer.Review); token != nil {
		answer = p.ask("save", "confirm", token[1])
	}
	if answer.Location == "" {
		p.Fatalf("the plan is not saved: %+v", answer)
	}
	return p.get(answer.Location).want(200, "The seating plan is saved.")
}

func (p *planTab) isRefused(text string) {
	p.Helper()
	if answer := p.ask("save"); !strings.Contains(answer.Error, text) {
		p.Errorf("got %+v, want a refusal with %q", answer, text)
	}
}

// mark sets and clears marks of seats, which are counted through the whole drawing.
func (p *planTab) mark(set, clear planeditor.Marks, seats ...int) *planTab {
	i := 0
	p.EachSeat(func(_ eventspec.SeatName, marks *planeditor.Marks) {
		if slices.Contains(seats, i) {
			*marks = *marks&^clear | set
		}
		i++
	})
	return p
}

const blockNow = planeditor.Blocked | planeditor.BlockChanged

// addTier adds a price category, and returns the marks of a seat that has it.
func (p *planTab) addTier(name string) planeditor.Marks {
	p.Tiers = append(p.Tiers, planeditor.Tier{Name: name})
	return planeditor.Marks(len(p.Tiers)) << 8
}

func (p *planTab) addStanding(name string, capacity uint32) *planTab {
	p.addTier(name)
	p.Items = append(p.Items, planeditor.Item{Kind: planeditor.Standing, Name: name, Tier: uint8(len(p.Tiers)), Capacity: capacity,
		Outline: planeditor.Points{0, 9000, 3000, 9000, 3000, 12000}})
	return p
}

func (p *planTab) item(name string) *planeditor.Item {
	return &p.Items[slices.IndexFunc(p.Items, func(it planeditor.Item) bool { return it.Name == name })]
}

// moveDown moves an item.
func moveDown(it *planeditor.Item, by int32) {
	all := []planeditor.Points{it.Outline}
	for _, row := range it.Rows {
		all = append(all, row.At)
	}
	for _, points := range all {
		for i := 1; i < len(points); i += 2 {
			points[i] += by
		}
	}
}

func TestSeatsAreMarkedInTheEditor(t *testing.T) {
	b := newTour(t)
	open := func(date string) *planTab { return b.openPlan(date + "/edit/seats") }
	open(atBarn).mark(planeditor.Wheelchair, 0, 10).mark(planeditor.Companion, 0, 11, 12).save("This date changes")
	open(gala).mark(planeditor.Restricted, 0, 9, 10, 12).save("These 2 dates change")
	p := open(gala)
	p.values.Set("for_dates", thirdDate)
	p.mark(p.addTier("Gold"), 0, 3, 12).save("set its price")
	b.wantOfDates("seats", markedSeats, "[[9r 10r 12r] [10w 11c 12c] [3Gold 9r 10r 12rGold]]")
	open(atBarn).mark(0, planeditor.Companion, 12).save()
	open(gala).mark(0, planeditor.Restricted, 10).save()
	b.wantOfDates("seats", markedSeats, "[[9r 12r] [10w 11c] [3Gold 9r 10r 12rGold]]")

	open(atBarn).mark(blockNow, 0, 1, 2).save().want(200, "Blocked: 2 seats.")
	open(atBarn).mark(planeditor.BlockChanged, planeditor.Blocked, 2).save().want(200, "No longer blocked: 1 seat.")
	open(atBarn).mark(blockNow, 0, 5).save()
	b.wantOfDates("blocked", func(e view.Event) any { return e.Total.Blocked }, "[0 2 0]")

	b.get(gala+"/orders/"+b.sell(8, 9).String()).want(200, "seat 10 (restricted view)").lacks("seat 9 (restricted")
	p = open(gala)
	p.mark(p.addTier("Silver"), 0, 8).isRefused("Conflicting seats: Stalls, row A, seat 9")
	open(gala).mark(planeditor.Restricted, 0, 8).save("This affects ticket holders", "restricted view: 1")
}

func TestTheStageDecidesWhichSeatsAreBest(t *testing.T) {
	b := newHamlet(t)
	b.form(hamlet+"/edit/allocations").send("add", "allocations").send("allocations[#1].name", "Press", "seat", "30").saved()
	p := b.openPlan(hamlet + "/edit/seats")
	moveDown(p.item("Stage"), 12000)
	p.item("Stalls").Name = "Parterre"
	p.save()
	b.file("hamlet").want(200, "name: Press seats: - section: Parterre rows: B seats: 7-7")

	p = b.openPlan(hamlet + "/edit/seats")
	p.Items = slices.DeleteFunc(p.Items, func(it planeditor.Item) bool { return it.Name == "Parterre" })
	p.item("Balcony").Name = "Parterre"
	p.isRefused("Press")

	b.nameSeller(hamlet)
	b.post(hamlet+"/edit/publish", "open", "yes").want(200, "on sale")
	e := b.named("hamlet")
	h, err := b.client.Hold(t.Context(),
		client.HoldRequest{Event: e.EventRef, Buyer: holdfast.BuyerID{1}, Selections: []client.Selection{client.Best{Count: 1}}})
	b.must(err)
	if seat, _ := e.Layout.SeatName(h.Seats[0]); seat.Section != "Balcony" || seat.Row == "A" {
		t.Errorf("the best seat is %s, want one in the last row of the balcony", seat)
	}
	if p = b.openPlan(hamlet + "/edit/seats"); !p.OrderIsFixed || p.ByStage {
		t.Error("the editor offers to change the selling order during the sale")
	}
}

func TestASoldSeatKeepsItsNameWhileThePlanChanges(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	order := gala + "/orders/" + b.sell(12).String()
	p := b.openPlan(gala + "/edit/seats")
	if p.item("Stalls").Rows[1].Marks[2] != planeditor.Taken {
		t.Error("the editor does not show the sold seat")
	}
	p.take(p.ask("change", "fields", `{"numbering": "right"}`)).isRefused("Conflicting seats: Stalls, row B, seat 3")
	p = b.openPlan(gala + "/edit/seats")
	p.take(p.ask("change", "fields", `{"rows": 1}`)).isRefused("Stalls, row B, seat 3")

	p = b.openPlan(gala + "/edit/seats")
	p.take(p.ask("change", "fields", `{"rows": 3, "seats": "12", "curve": 30}`))
	front := *p.item("Stalls")
	front.Name = "Front"
	front.Was = ""
	front.Rows = []planeditor.Row{{Label: "B", Seats: []string{"3"}, Marks: []planeditor.Marks{0}, At: planeditor.Points{0, 0}}}
	moveDown(p.item("Stalls"), 5000)
	p.Items = slices.Insert(p.Items, 0, front)
	p.save("Capacity")
	b.get(order).want(200, "Stalls, row B, seat 3", "Großmann")
	if got := b.current().Total; got != (holdfast.Counts{Available: 36, Sold: 1}) {
		t.Errorf("the event has %+v", got)
	}
	var taken []string
	b.openPlan(gala + "/edit/seats").EachSeat(func(name eventspec.SeatName, marks *planeditor.Marks) {
		if *marks != 0 {
			taken = append(taken, name.String())
		}
	})
	if fmt.Sprint(taken) != "[Stalls/B/3]" {
		t.Errorf("the editor marks %v, want only the sold seat", taken)
	}
}

func TestTwoEditorsCannotOverwriteEachOther(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	const venues = "/dashboard/organization/venues"
	b.post(venues, "action", "save", "name", "Hall", "time_zone", "UTC").want(200, "is saved")
	first := b.openPlan(venues + "/plan?venue=hall")
	second := b.openPlan(venues + "/plan?venue=hall")
	first.isRefused("needs seats")
	first.take(first.ask("open", "template", "dinner")).save()
	second.addStanding("Floor", 5).isRefused("a name that no other plan")

	for _, path := range []string{gala + "/edit/seats", venues + "/plan?venue=hall&plan=Standard"} {
		first = b.openPlan(path)
		second = b.openPlan(path)
		moveDown(first.item("Stage"), -500)
		first.save()
		second.mark(planeditor.Restricted, 0, 0).isRefused("A colleague has saved")
		if now := b.openPlan(path); !slices.Equal(now.item("Stage").Outline, first.item("Stage").Outline) || now.Items[0].Rows[0].Marks[0] != 0 {
			t.Errorf("%s has not kept the first change alone", path)
		}
	}
	second.values.Set("plan_name", "Mine")
	second.save()
	b.get(venues+"?venue=hall").want(200, "<b>Standard</b>", "<b>Mine</b>")
}

func TestSeatsAreBlockedOnAllTickedDatesOrNone(t *testing.T) {
	b := newTour(t)
	b.event = b.named(thirdDate).EventRef
	b.sell(4)
	p := b.openPlan(gala+"/edit/seats").mark(blockNow, 0, 4)
	p.isRefused("Stalls/A/5 cannot be blocked: it is held or sold on Thursday")
	b.wantOfDates("blocked", func(e view.Event) any { return e.Total.Blocked }, "[0 0 0]")
	p.values.Del("for_dates")
	p.isRefused("at least one date")
	b.openPlan(gala+"/edit/seats").mark(blockNow, 0, 3).save().want(200, "Blocked: 1 seat on 2 dates.")
	b.wantOfDates("blocked", func(e view.Event) any { return e.Total.Blocked }, "[1 0 1]")
}

func TestBlocksOfAllDatesBelongToThePlan(t *testing.T) {
	b := newTour(t)
	wantBlocked := func(what, want string) {
		t.Helper()
		b.wantOfDates(what, func(e view.Event) any { return e.Total.Blocked }, want)
	}
	forOneDate := func() *planTab {
		p := b.openPlan(gala + "/edit/seats")
		p.values.Set("for_dates", "gala")
		return p
	}
	p := b.openPlan(gala + "/edit/seats")
	p.values["for_dates"] = []string{"gala", secondDate, thirdDate}
	p.mark(blockNow, 0, 1, 2, 3).save()
	p = forOneDate()
	forOneDate().mark(blockNow, 0, 5, 6).save() // a colleague's block stays
	p.mark(planeditor.BlockChanged, planeditor.Blocked, 1).save()
	wantBlocked("with the exceptions of one date", "[4 3 3]")

	p = b.openPlan(gala+"/edit/seats").mark(planeditor.Restricted, 0, 9)
	p.item("Stalls").Name = "Floor"
	p.save()
	b.form(gala+"/edit/dates").send("fixtures.text", "2041-04-01 19:30").send().confirm()
	wantBlocked("after another change of the plan", "[4 3 3]")
	if blocked := b.named("gala-2041-04-01-1930").Total.Blocked; blocked != 3 {
		t.Errorf("a new date has %d blocked seats, want 3", blocked)
	}
}

func TestADateHasTheSeatsThatItsSavedVenueBlocks(t *testing.T) {
	b := newTour(t)
	const venues = "/dashboard/organization/venues"
	const plan = venues + "/plan?venue=rink"
	b.post(venues, "action", "save", "name", "Rink", "city", "Kiel", "time_zone", "Europe/Berlin").want(200, "is saved")
	p := b.openPlan(plan)
	drawing, err := planeditor.Template("dinner")
	b.must(err)
	p.Drawing = *drawing
	p.mark(planeditor.Blocked, 0, 1, 2, 3).save()
	b.get(plan+"&plan=Standard").want(200, `data-mark="blocked"`)
	b.openPlan(plan+"&plan=Standard").mark(planeditor.Restricted, 0, 9).save()
	b.form(gala+"/edit/dates").send("dates["+thirdDate+"].venue.pick", "rink/Standard").confirm()
	b.wantOfDates("blocked", func(e view.Event) any { return e.Total.Blocked }, "[0 0 3]")
}

func TestADateWithAStandingPlanOpensWithItsQuantity(t *testing.T) {
	b := newTour(t)
	b.form(atBarn+"/edit/plan").send("seating.template", "standing", "seating.capacity", "70").confirm()
	b.form(atBarn+"/edit/plan").is(200, `value="standing" checked`, `value="70"`)
	p := b.openPlan(atBarn + "/edit/seats")
	p.item("Admission").Capacity += 10
	p.save()
	b.wantOfDates("capacity", capacityOf, "[20 80 20]")
}

func TestAStadiumIsSavedFromTheEditor(t *testing.T) {
	b := newHamlet(t)
	p := b.openPlan(hamlet + "/edit/seats")
	p.take(p.ask("open", "template", soak.Pick("arena", "stadium"))).save("“Balcony” has no seats")
	seats := 0
	p.EachSeat(func(eventspec.SeatName, *planeditor.Marks) { seats++ })
	if e := b.named("hamlet"); e.Total.Capacity() != seats || len(e.Spec.Tiers) != len(p.Tiers) {
		t.Errorf("the event has %d seats and the price categories %v, want %d and %v", e.Total.Capacity(), e.Spec.Tiers, seats, p.Tiers)
	}
}

// The canvas library is unchanged from its package. In dashboard/static, this gives the same bytes again:
//
//	npm pack konva@10.14.0
//	tar -xzOf konva-10.14.0.tgz package/konva.min.js | gzip -9n >konva-10.14.0.js.gz
//
// For another version, also edit planeditor.html, konva-licence.txt and this test.
func TestCanvasLibraryIsPinned(t *testing.T) {
	b := newSite(t).stranger()
	response, err := b.http.Get(b.url + "/dashboard/static/konva-10.14.0.js")
	b.must(err)
	content, err := io.ReadAll(response.Body)
	b.must(err)
	b.must(response.Body.Close())
	if got := fmt.Sprintf("%x", sha256.Sum256(content)); got != "e5d23c1d944b30795d309ef557691f7f6d35391946610154193c1ab994f6f49b" {
		t.Errorf("the library has the SHA-256 %s", got)
	}
}
