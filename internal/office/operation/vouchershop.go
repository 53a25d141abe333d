package operation

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file sets up an organization's voucher shop, and lists those that it has.

func init() {
	handle(organizer.SetUpVouchers, setUpVouchers)
	handle(organizer.ListVoucherShops, func(c *Call, _ *organizer.None) (organizer.VoucherShopList, error) {
		shops, err := c.voucherShops()
		list := organizer.VoucherShopList{Items: []organizer.VoucherShop{}}
		for _, shop := range shops {
			list.Items = append(list.Items, c.voucherShop(shop.Name, shop.VoucherShop, shop.Published))
		}
		return list, err
	})
}

const (
	voucherAmountsMax = 10
	// vouchersPerAmount is the quantity of each amount in a new shop. Organizers can raise it.
	vouchersPerAmount = 5000
	// sellerEventsMax is how many of the latest events are searched for a seller.
	sellerEventsMax = 10
)

// voucherShops returns those of the caller's organization, or all for an operator who names none.
func (c *Call) voucherShops() ([]holdfast.EventSummary, error) {
	return c.Client.FindEvents(c, holdfast.EventFilter{Organization: c.User.Organization, VoucherShops: true})
}

func (c *Call) voucherShop(name string, kind holdfast.VoucherKind, isPublished bool) organizer.VoucherShop {
	return organizer.VoucherShop{Event: name, Currency: kind.Currency, Test: kind.Mode == holdfast.ModeTest, Published: isPublished,
		URL: c.PublicURL + "/e/" + name}
}

// setUpVouchers takes up the shop that an earlier attempt has left without a sale. A repeat changes nothing.
func setUpVouchers(c *Call, in *organizer.VoucherShopRequest) (none organizer.VoucherShop, _ error) {
	if err := c.takeTurn(budget.File, 0); err != nil {
		return none, err
	}
	event, err := describeVoucherShop(in, c.documentLanguage(c.User.Organization))
	if err != nil {
		return none, err
	}
	rules, err := c.firstPaymentAccount()
	if err != nil {
		return none, err
	}
	kind := holdfast.VoucherKind{Currency: holdfast.Currency(in.Currency), Mode: rules.Mode}
	name, hasOpened, err := c.nameOfVoucherShop(kind)
	if err != nil {
		return none, err
	}
	event.Name = name
	file, err := event.Build()
	if err != nil {
		return none, err
	}
	file.Spec.PaymentRules = rules
	if file.Spec.Seller, err = c.sellerOfVoucherShop(&file, hasOpened); err != nil {
		return none, err
	}
	p, err := c.planFile(file)
	switch {
	case err != nil:
		return none, err
	case hasOpened && p.changesExisting():
		return none, errHasVoucherShop(name)
	case hasOpened:
		return c.voucherShop(name, kind, true), nil
	}
	if err := c.apply(&p, false); err != nil {
		return none, err
	}
	if *c.Event, err = c.DataClient.Event(c, c.Event.EventRef); err != nil {
		return none, err
	}
	if err := c.prepareOpening(); err != nil {
		return none, err
	}
	return c.voucherShop(name, kind, true), c.send(&command.SetSale{State: holdfast.SaleOpen})
}

// describeVoucherShop returns the event file of a new shop, without its name and its checkout. Its texts are in the language l.
func describeVoucherShop(in *organizer.VoucherShopRequest, l *locale.Locale) (event eventfile.Event, _ error) {
	currency := holdfast.Currency(in.Currency)
	switch _, isKnown := currency.Rule(); {
	case !isKnown:
		return event, apierror.Invalid("currency", "give an ISO 4217 code in lower case, such as eur")
	case in.TimeZone == "":
		return event, apierror.Invalid("time_zone", "give one, such as Europe/Berlin")
	case len(in.Amounts) < 1 || len(in.Amounts) > voucherAmountsMax:
		return event, apierror.Invalid("amounts", "give 1 to %d amounts", voucherAmountsMax)
	case in.ValidMonths != 0 && (in.ValidMonths < eventspec.VoucherMonthsMin || in.ValidMonths > eventspec.VoucherMonthsMax):
		return event, apierror.Invalid("valid_months", "give %d to %d, or leave it out", eventspec.VoucherMonthsMin, eventspec.VoucherMonthsMax)
	}
	event = eventfile.Event{Title: brand.VoucherShopTitle(l), Currency: in.Currency, Venue: eventfile.Venue{TimeZone: in.TimeZone},
		Vouchers: &eventfile.Vouchers{Enabled: true, ValidMonths: uint8(in.ValidMonths)}}
	var amounts []holdfast.Money
	for _, text := range in.Amounts {
		amount, err := holdfast.ParseMoney(text, currency)
		if err != nil || amount.AmountMinor <= 0 {
			return event, apierror.Invalid("amounts", "%.40q is not an amount above 0, such as 25 or 12.50", text)
		}
		amounts = append(amounts, amount)
	}
	slices.SortFunc(amounts, func(a, b holdfast.Money) int { return cmp.Compare(a.AmountMinor, b.AmountMinor) })
	amounts = slices.Compact(amounts)
	for _, amount := range amounts {
		event.Tiers = append(event.Tiers, eventfile.Tier{Name: brand.VoucherOf(l, amount),
			Price: eventfile.Price(amount.Decimal()), Quantity: vouchersPerAmount})
	}
	if !in.AnyAmount {
		return event, nil
	}
	if len(amounts) < 2 {
		return event, apierror.Invalid("amounts", "any amount needs a lowest and a highest one")
	}
	lowest := event.Tiers[0].Price
	event.Tiers = append(event.Tiers, eventfile.Tier{Name: brand.VoucherOfAnyAmount(l), Price: lowest, MinPrice: lowest,
		MaxPrice: event.Tiers[len(amounts)-1].Price, Quantity: vouchersPerAmount})
	return event, nil
}

// sellerOfVoucherShop returns the seller for a shop's receipts. A shop that has opened, or has a seller with an address, keeps
// its own. Any other gets that of the defaults, or else of the latest event, or else the organization's name.
func (c *Call) sellerOfVoucherShop(shop *eventfile.File, hasOpened bool) (none eventspec.Seller, _ error) {
	existing, err := c.describedBy(shop)
	if err != nil {
		return none, err
	}
	if existing != nil && (hasOpened || existing.Seller.Address != "") {
		return existing.Seller, nil
	}
	owner := c.User.Organization
	stored, err := conn.AskDirectory(c, c.Client, query.Profile, query.ProfileRequest{Organization: owner})
	if err != nil {
		return none, err
	}
	// planFile reports defaults that are invalid.
	if defaults, err := specOfDefaults(&stored.Profile.Defaults); err == nil && defaults.Seller != none {
		return defaults.Seller, nil
	}
	latest, err := c.Client.EventPage(c, holdfast.EventFilter{Organization: owner, NewestFirst: true, Limit: sellerEventsMax})
	if err != nil {
		return none, err
	}
	for _, listed := range latest.Events {
		if listed.Organization != owner || listed.Name == shop.Spec.Name {
			continue
		}
		e, err := c.Client.Event(c, listed.EventRef)
		if err != nil {
			return none, err
		}
		// The seller of a test may be made up.
		isUsable := e.Spec.PaymentRules.Mode != holdfast.ModeTest || shop.Spec.PaymentRules.Mode == holdfast.ModeTest
		if isUsable && e.Spec.Seller.Name != "" {
			return e.Spec.Seller, nil
		}
	}
	return eventspec.Seller{Name: cmp.Or(stored.Profile.Name, owner)}, nil
}

// firstPaymentAccount returns the rules of a checkout with the account that the organization's new events get.
func (c *Call) firstPaymentAccount() (eventspec.PaymentRules, error) {
	list, err := conn.AskDirectory(c, c.Client, query.PaymentAccounts, query.PaymentAccountsRequest{Organization: c.User.Organization})
	switch {
	case err != nil:
		return eventspec.PaymentRules{}, err
	case len(list.Own) > 0:
		return eventspec.PaymentRules{Account: list.Own[0].Account.ID, Mode: list.Own[0].Account.Mode}, nil
	case len(list.Usable) == 0:
		return eventspec.PaymentRules{}, apierror.Invalid("checkout", "connect a payment account first; nothing was changed")
	}
	mode, err := conn.AskDirectory(c, c.DataClient, query.PaymentMode, query.None{})
	return eventspec.PaymentRules{Account: list.Usable[0], Mode: cmp.Or(mode, holdfast.ModeTest)}, err
}

func errHasVoucherShop(name string) error {
	return &holdfast.Refusal{Op: "voucher shop", Outcome: holdfast.EventConflict, Field: "vouchers",
		Reason: name + " sells the vouchers of this currency and payment mode already: edit that event"}
}

// nameOfVoucherShop returns the name for a shop of this kind, and whether that exists and has opened its sale.
func (c *Call) nameOfVoucherShop(kind holdfast.VoucherKind) (name string, hasOpened bool, _ error) {
	shops, err := voucher.Shops(c, c.Client, c.User.Organization)
	if err != nil {
		return "", false, err
	}
	name = c.User.Organization + "-vouchers"
	for _, shop := range shops {
		if shop.VoucherShop != kind {
			continue
		}
		e, err := c.DataClient.Event(c, shop.EventRef)
		return shop.Name, e.Sale != holdfast.SaleDraft, err
	}
	if len(shops) > 0 {
		name += "-" + string(kind.Currency) + "-" + kind.Mode.String()
	}
	return name, false, nil
}

// checkIsOnlyVoucherShop refuses a description that would give an organization two voucher shops of one kind. Only the older could pay.
func (c *Call) checkIsOnlyVoucherShop(spec *eventspec.Spec) error {
	if !spec.Vouchers.Enabled {
		return nil
	}
	shops, err := voucher.Shops(c, c.Client, spec.Organization)
	for _, shop := range shops {
		if shop.VoucherShop == spec.VoucherKind() && shop.Name != spec.Name {
			return errHasVoucherShop(shop.Name)
		}
	}
	return err
}
