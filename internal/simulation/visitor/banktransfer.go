package visitor

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// ChooseTransfer asks to pay a hold by bank transfer. The shop then emails the buyer a link for ConfirmTransfer.
func (v *Visitor) ChooseTransfer(ctx context.Context, id string, who Buyer) error {
	request := struct {
		Buyer
		Method string `json:"method"`
	}{who, "transfer"}
	return v.call(ctx, http.MethodPost, "/api/v1/holds/"+url.PathEscape(id)+"/checkout", NewKey(), request, nil)
}

var csrfField = regexp.MustCompile(`name="csrf" value="([^"]+)"`)

// ConfirmTransfer opens the emailed link, given as its path and query, and submits its form once. The visitor must be a browser.
// If the shop agrees, the hold lasts for days.
func (v *Visitor) ConfirmTransfer(ctx context.Context, link string) error {
	page, err := v.Get(ctx, link)
	if err != nil {
		return err
	}
	text, err := page.Text()
	if err != nil {
		return err
	}
	token := csrfField.FindSubmatch(text)
	path, reference, hasReference := strings.Cut(link, "&r=")
	if token == nil || !hasReference {
		return fmt.Errorf("the link of a transfer opens no form: %.200s", text)
	}
	form := url.Values{"csrf": {string(token[1])}, "action": {"confirm"}, "r": {reference}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, v.cfg.Frontends[v.frontendIndex]+path, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	v.identify(req)
	res, err := v.cfg.HTTP.Do(req)
	if err != nil {
		return err
	}
	return res.Body.Close()
}
