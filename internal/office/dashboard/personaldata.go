package dashboard

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the page that names a person and their records, and from which an owner exports or erases them.

func (d *Dashboard) personalDataPage(req *request) error {
	preview, err := organizer.PreviewErasure.Call(req.Context(), req.caller(), req.orderInPath())
	if err != nil {
		return err
	}
	return req.render("personaldata", struct {
		organizer.ErasurePreview
		Person string // as in the URL
	}{preview, req.PathValue("order")})
}

// erasePerson erases only the address that the page has shown. A correction since then may have given the order to someone else.
func (d *Dashboard) erasePerson(req *request) error {
	name := req.PathValue("order")
	page := "/orders/" + url.PathEscape(name) + "/personal-data"
	now, err := organizer.PreviewErasure.Call(req.Context(), req.caller(), req.orderInPath())
	switch {
	case err != nil:
		return err
	case req.PostFormValue("sure") == "":
		return req.redirectWithError(page, apierror.Invalid("sure", "tick the box to confirm; nothing was erased"))
	case now.Email != "" && now.Email != req.PostFormValue("email"):
		return req.redirectWithError(page, apierror.Invalid("", "the email address has just changed; nothing was erased: check the person again"))
	}
	erased, err := organizer.EraseBuyer.Call(req.Context(), req.caller(), req.orderInPath())
	if err != nil {
		return req.redirectWithError(page, err)
	}
	next := "/orders"
	if namesOrder(name) {
		next += "/" + url.PathEscape(name)
	}
	return req.redirectWithSuccess(next, fmt.Sprintf("Their personal data was erased. Records: %d. Events: %d.", erased.Records, erased.Events))
}

// namesOrder reports whether a person is named by their order, and not by a transfer, a hold or a subscription.
func namesOrder(name string) bool {
	_, transferErr := holdfast.ParseTransferID(name)
	_, holdErr := holdfast.ParseHoldID(name)
	return transferErr != nil && holdErr != nil && !strings.HasPrefix(name, operation.SubscriberPrefix)
}
