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

const timeZone = "Europe/Berlin"

// Roles lists all roles of staff. Do not modify it.
var Roles = organizer.AllStaff

// Organization is an organizer with one member of staff in each role.
type Organization struct {
	Name  string
	Title string

	colour, address string
	venues          []string
	taxPercent      int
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
			return fmt.Errorf("%s: %w", op.Name, err)
		}
		return nil
	}
}

func (b *builder) planOrganizations() {
	b.Organizations = []*Organization{
		{Name: Theatre, Title: "Harbour Theatre", colour: "#1f5f8b", address: "Theaterplatz 1, 24103 Kiel, Germany",
			venues: []string{"Harbour Theatre", "Studio", "Old Boathouse"}, taxPercent: 7},
		{Name: Promoter, Title: "Northern Nights", colour: "#6b3fa0", address: "Hafenstraße 12, 20359 Hamburg, Germany",
			venues: []string{"Dock 4", "St. Anne's Church"}, taxPercent: 7},
		{Name: Club, Title: "Lantern Club", colour: "#b3472a", address: "Mühlenweg 8, 23552 Lübeck, Germany",
			venues: []string{"The Lantern"}, taxPercent: 19},
	}
	for _, o := range b.Organizations {
		b.plan(Founded(b.Now), o, func(ctx context.Context) error { return b.found(ctx, o) })
	}

	theatre := b.Organizations[0]
	owner := b.as(theatre, holdfast.RoleOwner)
	b.plan(b.officeHour(-90), theatre,
		call(owner, organizer.CreateAPIKey, organizer.APIKeyRequest{Name: "website", Role: holdfast.RoleViewer}))
	studio := organizer.VenueRef{Venue: "studio"}
	b.plan(b.officeHour(-91), theatre,
		call(owner, organizer.SaveVenue, organizer.VenueDetails{VenueRef: studio, Name: "Harbour Theatre Studio", TimeZone: timeZone}))
	b.plan(b.officeHour(-90), theatre, call(owner, organizer.SaveSeatingPlan, organizer.SeatingPlanFile{
		SeatingPlanRef: organizer.SeatingPlanRef{VenueRef: studio, Plan: "Seated"},
		Data:           []byte(`{tiers: [Stalls], sections: [{name: Stalls, tier: Stalls, rows: A-C x 8}]}`),
	}))
	// No name server knows the domain .invalid, so nothing is ever delivered.
	b.plan(b.officeHour(-90), theatre,
		call(owner, organizer.CreateWebhook, organizer.WebhookSettings{URL: "https://crm." + Theatre + ".invalid/orders"}))
	b.plan(b.officeHour(-90), theatre, call(owner, organizer.UpdateTranslations, organizer.TranslationsUpdate{
		Language: "de",
		Items:    []organizer.Translation{{Original: "Stalls", Text: "Parkett"}, {Original: "Child", Text: "Kind"}},
	}))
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
	if err := call(owner, organizer.UpdateDefaults, o.defaults())(ctx); err != nil {
		return err
	}
	street, _, _ := strings.Cut(o.address, ",")
	return call(owner, organizer.UpdateProfile, organizer.ProfileUpdate{
		Name:      &o.Title,
		Colour:    &o.colour,
		Email:     new(o.mail("tickets")),
		Welcome:   new("Welcome to " + o.Title + "."),
		OrderNote: new("The doors open 45 minutes before the start."),
		Signature: new("See you soon, your " + o.Title),
		Footer:    new(o.Title + ", " + street),
	})(ctx)
}

// defaults returns what the organization's events start with. Only Promoter has terms, so that a test can buy from the
// others without answering a question.
func (o *Organization) defaults() organizer.DefaultsUpdate {
	d := organizer.DefaultsUpdate{
		SellerName:     new(o.Title + " GmbH"),
		SellerAddress:  &o.address,
		SellerTaxID:    new("DE123456789"),
		TaxPercent:     new(fmt.Sprint(o.taxPercent)),
		TaxPercentFees: new("19"),
		TaxIncluded:    new(true),
		Currency:       new("eur"),
		FeeName:        new("Booking fee"),
		FeePerSeat:     new("1.00"),
	}
	if o.Name == Promoter {
		d.Terms = new("I accept the terms of " + o.Title)
		d.TermsURL = new("https://" + o.Name + ".example/terms")
	}
	return d
}
