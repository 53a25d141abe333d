package dashboard

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the page on which an owner connects the organization's account at Stripe, and checks it before going live.

type paymentsPage struct {
	settingsForm
	Accounts    []organizer.PaymentAccount
	Selftest    *organizer.Selftest // of the checks that were just run
	WebhookURL  string
	Permissions []string
	Events      []string
}

func (d *Dashboard) paymentsPage(req *request) error {
	page := &paymentsPage{
		WebhookURL:  d.PublicURL + accounts.WebhookPathOf(req.User.Organization),
		Permissions: d.Provider.Permissions,
		Events:      d.Provider.WebhookEvents,
	}
	var methods []settingsOption
	for _, method := range eventform.PaymentMethods("", locale.English) {
		methods = append(methods, settingsOption{Value: method.Value, Text: method.Text})
	}
	page.Inputs = []*settingsInput{
		{Name: "secret_key", Label: "Restricted key", Control: "password", Example: "rk_…"},
		{Name: "webhook_secrets", Label: "Webhook signing secret", Control: "password", Example: "whsec_…"},
		{Name: "publishable_key", Label: "Publishable key", Example: "pk_…"},
		{Name: "methods", Label: "Payment methods", Control: "ticks", Options: methods,
			Hint: "Enable them in Stripe first. With none ticked, buyers pay by card, Apple Pay or Google Pay."},
		{Name: "requests_per_second", Label: "Requests per second", Control: "numeric",
			Hint: "Only if Stripe has raised your limit of 100."},
	}
	if req.Method == http.MethodPost {
		done, err := d.changePayments(req, page)
		if err != nil {
			// The secrets are not sent back.
			page.fill(url.Values{"publishable_key": req.PostForm["publishable_key"], "methods": req.PostForm["methods"],
				"requests_per_second": req.PostForm["requests_per_second"]})
			page.explain(req, err)
		} else if done != "" {
			return req.saved(done)
		}
	}
	list, err := organizer.ListPaymentAccounts.Call(req.Context(), req.caller(), organizer.None{})
	if err != nil {
		return err
	}
	page.Accounts = list.Items
	return req.renderStatus(page.status(), "payments", page)
}

// changePayments does what the form asks for. It returns a notice, or "" if the page shows the result.
func (d *Dashboard) changePayments(req *request, page *paymentsPage) (string, error) {
	value := func(name string) string { return strings.TrimSpace(req.PostFormValue(name)) }
	words := func(name string) []string {
		return strings.Fields(strings.ReplaceAll(strings.Join(req.PostForm[name], " "), ",", " "))
	}
	switch value("action") {
	case "check":
		result, err := organizer.RunPaymentSelftest.Call(req.Context(), req.caller(),
			organizer.SelftestRequest{Account: value("account")})
		if err == nil {
			page.Selftest = &result
		}
		return "", err
	case "confirm":
		return "The account stays in use.",
			call(req, organizer.ConfirmPaymentAccount, organizer.PaymentAccountRef{Account: value("account")})
	case "disconnect":
		return "The keys are deleted.",
			call(req, organizer.DisconnectPaymentAccount, organizer.PaymentAccountRef{Account: value("account")})
	}
	rate, err := strconv.ParseUint("0"+value("requests_per_second"), 10, 32)
	if err != nil {
		return "", apierror.Invalid("requests_per_second", "enter a whole number")
	}
	return "The account is connected. Now run its checks.", call(req, organizer.ConnectPaymentAccount, organizer.PaymentKeysRequest{
		SecretKey:         value("secret_key"),
		WebhookSecrets:    words("webhook_secrets"),
		PublishableKey:    value("publishable_key"),
		Methods:           words("methods"),
		RequestsPerSecond: uint32(rate),
	})
}

// MethodName returns the name of one of the provider's payment methods.
func (req *request) MethodName(method string) string {
	return eventform.MethodName(method, req.Locale())
}

// AccountName returns what pages call a payment account. The end of its id tells two accounts of an organization apart.
func (req *request) AccountName(a organizer.PaymentAccount) string {
	if a.Source == "site" {
		return "This site's account"
	}
	const shown = 4
	return "Your Stripe account ending in " + a.Account[max(0, len(a.Account)-shown):]
}

// UnconfirmedAccounts returns the addresses of the payment pages on which the signed-in person is asked about the account of a
// former owner.
func (req *request) UnconfirmedAccounts() (pages []string) {
	for _, user := range req.users {
		if user.Role != holdfast.RoleOwner {
			continue
		}
		// After an error the page lacks the question; the checks of each event have it too.
		list, _ := organizer.ListPaymentAccounts.Call(req.Context(), req.callerFor(user.Organization), organizer.None{})
		if slices.ContainsFunc(list.Items, func(a organizer.PaymentAccount) bool { return a.FormerOwner != "" }) {
			pages = append(pages, Path+"/organization/payments?organization="+url.QueryEscape(user.Organization))
		}
	}
	return pages
}
