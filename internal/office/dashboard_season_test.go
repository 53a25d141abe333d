package office_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/view"
)

const (
	seasonName = "gala-season-ticket"
	atSeason   = "/dashboard/events/" + seasonName
)

func TestADateGetsItsOwnTitleTextAndImage(t *testing.T) {
	b := newTour(t)
	b.form(gala+"/edit/details").attach("image", "crest.png", pngOf(160, 90)).send().confirm()
	const date = "dates[" + secondDate + "]."
	b.form(atBarn+"/edit/date").attach(date+"image", "rival.png", pngOf(320, 90)).
		send(date+"title", "Derby", date+"description", "With fireworks.").
		is(200, "This date changes", "Derby · ", "With fireworks.").confirm()
	texts := func(e view.Event) any {
		return fmt.Sprintf("%s/%s/%d", e.Spec.OwnTitle(), e.Spec.Details.DateText, e.Spec.Details.Poster().Width)
	}
	b.wantOfDates("texts", texts, "[//160 Derby/With fireworks./320 //160]")
	own := b.get(b.get(atBarn + "/edit/date").find(`<img src="([^"]+)" alt="The event`)).want(200)
	ofShow := b.get(b.get(atBarn + "/edit/details").find(`<img src="([^"]+)" alt="The event`)).want(200)
	if own.text == ofShow.text {
		t.Error("the date's form and the show's have the same image")
	}
	b.get(gala+"/dates").want(200, "Derby · ")

	b.form(atBarn+"/edit/details").send("title", "Another show").confirm()
	b.get(atBarn).want(200, "<h1>Derby</h1>", `<p class="menu-title">Another show</p>`)
	b.form(atBarn+"/edit/date").send(date+"title", "", date+"description", "", date+"image.remove", "on").confirm()
	b.wantOfDates("texts after emptying them", texts, "[//160 //160 //160]")
}

func TestASeasonIsSetUpInItsForm(t *testing.T) {
	b := newTour(t)
	b.holdRowA("gala", secondDate, thirdDate)
	add := b.form(gala+"/edit/seasons").send("add", "seasons").
		set("seasons[#1].title", "Season ticket", "seasons[#1].allocation", "Artist", "seasons[#1].waiting_room", "yes")
	add.values["seasons[#1].games"] = []string{"gala", thirdDate}
	add.send().is(422, "stalls, Price</a>: fill this in", "a waiting room needs this time").
		send("seasons[#1].price.stalls", "45", "seasons[#1].on_sale", "2040-12-01T10:00").
		is(200, "Seasons › Season ticket", "Season ticket · Season from").confirm()
	wantSeason := func(when, want string) {
		t.Helper()
		s := b.named(seasonName).Spec
		got := fmt.Sprintln(s.Season, s.NormalPrices(), s.Phases[0].Opens.Local, s.Phases[0].WaitingRoom)
		if got != want+"\n" {
			t.Errorf("%s the season is %s, want %s", when, got, want)
		}
	}
	wantSeason("at first", "{[gala "+thirdDate+"] Artist} [4500] 2040-12-01 10:00 true")
	b.get(gala+"/dates").want(200, "3 dates · 1 season").find(`(?s)(Season ticket<.*Season from.*Leeds, Barn)`)
	b.get("/dashboard/events?list=drafts").want(200, `<span class="when">Season</span>`)
	b.get(atSeason+"/edit").want(200, `value="45.00"`, `value="2040-12-01T10:00"`)
	b.get(gala + "/edit/allocations").want(200).lacks(`value="` + seasonName)

	b.form(gala+"/edit/prices").send("tiers[stalls].name", "Floor").confirm()
	b.form(gala+"/edit/allocations").send("allocations[artist].name", "Members").confirm()
	b.form(gala+"/edit/seasons").send("seasons["+seasonName+"].price.Floor", "50").is(200, "Seasons › Season ticket › Price: Floor").confirm()
	wantSeason("after new names", "{[gala "+thirdDate+"] Members} [5000] 2040-12-01 10:00 true")
	b.form(gala+"/edit/prices").send("add", "tiers").
		send("tiers[#1].name", "Terrace", "tiers[#1].price", "10", "tiers[#1].quantity", "9").
		is(200, "season ticket for Terrace costs as much as its single tickets").confirm()
	wantSeason("with a new ticket type", "{[gala "+thirdDate+"] Members} [5000 2000] 2040-12-01 10:00 true")

	b.form(gala+"/edit/seasons").send("seasons["+seasonName+"].remove", "on").is(200, "(deleted)").confirm()
	b.get(gala+"/dates").want(200, "3 dates").lacks("1 season")
}

func TestADatesImageInAnEventFileSurvivesTheReview(t *testing.T) {
	b := newTour(t)
	f := b.form(gala + "/edit/file")
	text := strings.Replace(f.values.Get("text"), "name: "+secondDate, "name: "+secondDate+"\r\n    image: rival.png", 1)
	f.set("text", text).attach("files", "rival.png", pngOf(32, 9)).attach("files", "gala.yaml", []byte(text)).
		send().is(200, "This date changes").confirm()
	b.get(atBarn + "/image").want(200)
}
