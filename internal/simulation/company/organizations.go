package company

import (
	"context"
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file has the organizations and their staff.

// The names of the organizations. Theatre has about two thirds of the events.
const (
	Theatre  = "harbour-theatre"
	Promoter = "northern-nights"
	Club     = "lantern-club"
)

const theatreZone = "Europe/Berlin"

// Roles lists all roles of staff. Do not modify it.
var Roles = organizer.AllStaff

// Organization is an organizer with one member of staff in each role.
type Organization struct {
	Name  string
	Title string

	colour, address, zone string
	venues                []string
	defaults              organizer.DefaultsUpdate // what its events start with, besides the seller's name and address
	german                []organizer.Translation
}

// Staff returns the person who has this role, such as box-office@harbour-theatre.example.
func (o *Organization) Staff(role holdfast.UserRole) holdfast.User {
	return holdfast.User{Organization: o.Name, Email: o.mail(role.String()), Role: role}
}

func (o *Organization) mail(user string) string { return user + "@" + o.Name + ".example" }

// as returns a caller that acts as the member of staff who has a role.
func (b *builder) as(o *Organization, role holdfast.UserRole) organizer.Caller {
	return b.operations.As([]holdfast.User{o.Staff(role)}, o.Name)
}

// call returns a task that executes an operation and ignores its response.
func call[In, Out any](c organizer.Caller, op organizer.Operation[In, Out], in In) task {
	return func(ctx context.Context) error {
		if _, err := op.Call(ctx, c, in); err != nil {
			return fmt.Errorf("%s: %w", op.Row.Name, err)
		}
		return nil
	}
}

// organizations returns Theatre, Promoter and Club. Only Promoter has terms, so that a test can buy from the others
// without answering a question.
func organizations() []*Organization {
	return []*Organization{{
		Name: Theatre, Title: "Harbour Theatre", colour: "#1f5f8b",
		address: "Theaterplatz 1, 24103 Kiel, Germany", zone: theatreZone,
		venues: []string{"Harbour Theatre", "Studio", "Old Boathouse"},
		defaults: organizer.DefaultsUpdate{
			Currency: new("eur"), SellerTaxID: new("DE123456789"), SellerPayTo: new("IBAN DE02 1203 0000 0000 2020 51"),
			TaxPercent: new("7"), TaxPercentFees: new("19"), TaxPercentAddOns: new("16"), TaxIncluded: new(true),
			FeeName: new("Booking fee"), FeePerSeat: new("1.00"), FeePerOrder: new("0.70"),
		},
		german: []organizer.Translation{{Original: "Stalls", Text: "Parkett"}, {Original: "Child", Text: "Kind"}},
	}, {
		Name: Promoter, Title: "Northern Nights", colour: "#6b3fa0",
		address: "12 Quayside, Newcastle NE1 3DX, United Kingdom", zone: "Europe/London",
		venues: []string{"Dock 4", "St. Anne's Church"},
		defaults: organizer.DefaultsUpdate{
			Currency: new("gbp"), SellerTaxID: new("GB987654321"), TaxPercent: new("20"), TaxIncluded: new(true),
			FeeName: new("Service charge"), FeePercent: new("7.5"), KeepFees: new(true),
			Terms: new("I accept the terms of Northern Nights"), TermsURL: new("https://" + Promoter + ".example/terms"),
		},
		german: []organizer.Translation{{Original: "Stalls", Text: "Saal"}, {Original: "Standing", Text: "Stehplatz"}},
	}, {
		Name: Club, Title: "Lantern Club", colour: "#b3472a",
		address: "8 Mill Street, Austin, TX 78701, USA", zone: "America/Chicago",
		venues: []string{"The Lantern"},
		defaults: organizer.DefaultsUpdate{
			Currency: new("usd"), SellerTaxID: new("32-0123456"), TaxPercent: new("8.25"), TaxIncluded: new(false),
			FeeName: new("Handling"), FeePerOrder: new("2.25"),
		},
		german: []organizer.Translation{{Original: "Standing", Text: "Innenraum"}},
	}}
}

func (b *builder) planOrganizations() {
	b.Organizations = organizations()
	for _, o := range b.Organizations {
		b.plan(Founded(b.Now), o, func(ctx context.Context) error { return b.found(ctx, o) })
	}

	theatre := b.Organizations[0]
	owner := b.as(theatre, holdfast.RoleOwner)
	barn := organizer.VenueRef{Venue: "barn"}
	studio := organizer.VenueRef{Venue: "studio"}
	savePlan := func(name, file string) task {
		return call(owner, organizer.SaveSeatingPlan, organizer.SeatingPlanFile{
			SeatingPlanRef: organizer.SeatingPlanRef{VenueRef: studio, Plan: name}, Data: []byte(file)})
	}
	for _, do := range []task{
		call(owner, organizer.CreateAPIKey, organizer.APIKeyRequest{Name: "accounts", Role: holdfast.RoleAuditor}),
		call(owner, organizer.CreateAPIKey, organizer.APIKeyRequest{Name: "website", Role: holdfast.RoleViewer}),
		call(owner, organizer.SaveVenue,
			organizer.VenueDetails{VenueRef: barn, Name: "The Barn", City: "Turku", TimeZone: "Europe/Helsinki"}),
		call(owner, organizer.SaveVenue,
			organizer.VenueDetails{VenueRef: studio, Name: "Harbour Theatre Studio", TimeZone: theatreZone}),
		savePlan("Cabaret", `{tiers: [Bar, Tables], sections: [{name: Tables, tier: Tables, rows: A-B x 4},
			{name: Bar, tier: Bar, capacity: 15}]}`),
		savePlan("Seated", `{tiers: [Stalls], sections: [{name: Stalls, tier: Stalls, rows: A-C x 8}]}`),
		// No name server knows the domain .invalid, so nothing is ever delivered.
		call(owner, organizer.CreateWebhook,
			organizer.WebhookSettings{URL: "https://books." + Theatre + ".invalid/refunds", Topics: []string{"refunded"}}),
		call(owner, organizer.CreateWebhook,
			organizer.WebhookSettings{URL: "https://crm." + Theatre + ".invalid/orders"}),
	} {
		b.plan(b.officeHour(-90), theatre, do)
	}
	b.plan(b.officeHour(-20), theatre, call(owner, organizer.Invite,
		organizer.InvitationRequest{Email: theatre.mail("steward"), Role: holdfast.RoleCheckIn, Days: 3}))
	b.plan(b.officeHour(-1), theatre, call(owner, organizer.Invite,
		organizer.InvitationRequest{Email: theatre.mail("trainee"), Role: holdfast.RoleBoxOffice}))
}

// found does what an operator does for a new organization, and then what its owner does first.
func (b *builder) found(ctx context.Context, o *Organization) error {
	record := holdfast.Organization{Name: o.Name, PaymentAccounts: []string{b.Account}}
	for _, quota := range holdfast.AllQuotas() {
		*quota.Of(&record.Quotas) = quota.Default * int64(1+b.Size.Events*b.Orders/10_000)
	}
	record.Quotas.CommandsRate = 10_000_000 // a year's commands come within minutes
	if err := admin.Of(b.Operator).PutOrganization(ctx, record); err != nil {
		return err
	}
	for _, role := range Roles {
		if err := conn.Of(b.Operator).SubmitToDirectory(ctx, &command.PutUser{User: o.Staff(role)}); err != nil {
			return err
		}
	}
	owner := b.as(o, holdfast.RoleOwner)
	o.defaults.SellerName = new(o.Title + " Ltd")
	o.defaults.SellerAddress = &o.address
	street, _, _ := strings.Cut(o.address, ",")
	profile := organizer.ProfileUpdate{
		Name:      &o.Title,
		Colour:    &o.colour,
		Email:     new(o.mail("tickets")),
		Welcome:   new("Welcome to " + o.Title + "."),
		OrderNote: new("The doors open 45 minutes before the start."),
		Signature: new("See you soon, your " + o.Title),
		Footer:    new(o.Title + ", " + street),
	}
	return inOrder(ctx, []task{
		call(owner, organizer.UpdateDefaults, o.defaults),
		call(owner, organizer.UpdateProfile, profile),
		call(owner, organizer.UpdateTranslations, organizer.TranslationsUpdate{Language: "de", Items: o.german}),
	})
}
