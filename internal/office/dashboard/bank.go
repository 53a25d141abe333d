package dashboard

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/bankstatement"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the pages on which staff import bank statements, decide open entries, and pay refunds.

const (
	bankPath        = "/bank"
	bankImportPath  = "/bank/import"
	bankRefundsPath = "/bank/refunds"
)

// BankOrganizations returns the organizations for which the signed-in person may record payments.
func (req *request) BankOrganizations() (names []string) {
	for _, u := range req.users {
		if slices.Contains(seatManagers, u.Role) {
			names = append(names, u.Organization)
		}
	}
	return names
}

// ofBank makes a handler act for the organization that the URL or the form names.
func ofBank(handler func(*request, organizer.Caller) error) func(*request) error {
	return func(req *request) error {
		name := cmp.Or(req.FormValue("organization"), req.User.Organization)
		at := slices.IndexFunc(req.users, func(u holdfast.User) bool { return u.Organization == name })
		if at < 0 || !slices.Contains(seatManagers, req.users[at].Role) {
			return errRole
		}
		req.User = req.users[at]
		return handler(req, req.callerFor(name))
	}
}

// savedUnless redirects to the page of the form, which shows err once, or else text.
func (req *request) savedUnless(err error, text string) error {
	if err != nil {
		return req.redirectTo(req.Settings(req.URL.Path), req.refusal(err))
	}
	return req.saved(text)
}

func bankPage(req *request, caller organizer.Caller) error {
	var page struct {
		Accounts organizer.BankAccountList
		Entries  organizer.BankEntryList
	}
	err := parallel.Do(func() (err error) {
		page.Accounts, err = organizer.ListBankAccounts.Call(req.Context(), caller, organizer.None{})
		return err
	}, func() (err error) {
		page.Entries, err = organizer.ListBankEntries.Call(req.Context(), caller, organizer.ListRequest{Cursor: req.FormValue("cursor")})
		return err
	})
	if err != nil {
		return err
	}
	return req.render("bank", page)
}

func decideBankEntry(req *request, caller organizer.Caller) error {
	ref := organizer.BankEntryRef{Entry: req.PostFormValue("entry")}
	if req.PostFormValue("dismiss") != "" {
		_, err := organizer.DismissBankEntry.Call(req.Context(), caller, ref)
		return req.savedUnless(err, "The entry is dismissed.")
	}
	orders := strings.FieldsFunc(req.PostFormValue("orders"), func(r rune) bool { return r == ';' || r == '\n' })
	for i, text := range orders {
		if name, amount, hasAmount := strings.Cut(text, "="); hasAmount {
			orders[i] = name + "=" + locale.PlainDecimal(amount)
		}
	}
	entry, err := organizer.AssignBankEntry.Call(req.Context(), caller, organizer.BankAssignment{BankEntryRef: ref, Orders: orders})
	if err == nil && entry.Reason != "" {
		return req.redirectTo(req.Settings(bankPath), notice{Text: entry.Explanation, Failed: true})
	}
	return req.savedUnless(err, "Booked. "+entry.Explanation)
}

// payersOf reads who has made the payments of a purchase that came with a bank statement, if the user may see statements.
func (req *request) payersOf(payments []holdfast.PurchasePayment) (all []pagedata.Payer, _ error) {
	isRead := map[holdfast.OrderID]bool{}
	for _, p := range payments {
		if p.BankEntry == (holdfast.BankEntryID{}) || isRead[p.Order] || !req.Sells() {
			continue
		}
		isRead[p.Order] = true
		payers, err := pagedata.Payers.Call(req.Context(), req.caller(),
			organizer.OrderRef{Event: p.Order.Event().String(), Order: p.Order.String()})
		if err != nil {
			return nil, err
		}
		all = append(all, payers...)
	}
	return all, nil
}

// FitsBy says in words why an order is suggested.
func (req *request) FitsBy(o organizer.BankOrder) string {
	return strings.ReplaceAll(strings.Join(o.FitsBy, ", "), "_", " ")
}

// GapText returns a gap of organizer.BankAccount in words.
func (req *request) GapText(gap string) string {
	first, last, _ := strings.Cut(gap, "/")
	if first == last {
		return first
	}
	return first + " to " + last
}

// previewRowsMax limits the entries that a preview shows.
const previewRowsMax = 1000

type bankImportPage struct {
	organizer.BankImportRequest
	Encodings []spreadsheet.Encoding
	Fields    []bankColumn
	// Kept is the file for the next form, because a browser empties a file input. See packFile.
	Kept    string
	Problem string
	Preview *organizer.BankImport
	Hidden  int // entries that the preview leaves out
}

type bankColumn struct{ Field, Heading, Used string }

// packFile compresses a file, so that any that could be uploaded fits into a hidden input.
func packFile(data []byte) string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(data) // a buffer cannot fail
	_ = w.Close()
	return base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

func unpackFile(text string) ([]byte, error) {
	r, err := gzip.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(text)))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(http.MaxBytesReader(nil, r, UploadBytesMax))
}

// statementFile returns the file that was chosen, or else the one that the form has kept.
func (req *request) statementFile() (data []byte, err error) {
	if chosen := req.uploaded("data"); len(chosen) > 0 {
		data, err = contentOf(chosen[0])
	} else {
		data, err = unpackFile(req.PostFormValue("kept"))
	}
	if err != nil || len(data) == 0 {
		return nil, apierror.Invalid("file", "choose the statement from your bank")
	}
	return data, nil
}

func importStatementPage(req *request, caller organizer.Caller) error {
	page := bankImportPage{Encodings: bankstatement.Encodings}
	page.BankImportRequest = organizer.BankImportRequest{Encoding: req.PostFormValue("encoding"), DryRun: req.PostFormValue("book") == "",
		Account: strings.TrimSpace(req.PostFormValue("account")), Currency: strings.TrimSpace(req.PostFormValue("currency"))}
	for _, field := range bankstatement.Fields() {
		column := bankColumn{Field: field, Heading: strings.TrimSpace(req.PostFormValue("column_" + field))}
		page.Fields = append(page.Fields, column)
		if column.Heading == "-" {
			page.Columns = append(page.Columns, field+"=")
		} else if column.Heading != "" {
			page.Columns = append(page.Columns, field+"="+column.Heading)
		}
	}
	if req.Method != http.MethodPost {
		return req.render("bankimport", page)
	}
	var result organizer.BankImport
	var err error
	if page.Data, err = req.statementFile(); err == nil {
		result, err = organizer.ImportBankStatement.Call(req.Context(), caller, page.BankImportRequest)
	}
	if err == nil && !page.DryRun {
		return req.redirectTo(req.Settings(bankPath), notice{Text: fmt.Sprintf(
			"The statement is imported: %d booked, %d open, %d imported before, %d waiting, %d ignored.",
			result.Booked, result.Open, result.Known, result.Waiting, result.Ignored)})
	}
	if page.Data != nil {
		page.Kept = packFile(page.Data)
	}
	if err != nil {
		page.Problem = sentence(req.explain(err))
		return req.renderStatus(http.StatusUnprocessableEntity, "bankimport", page)
	}
	page.show(result)
	return req.render("bankimport", page)
}

// show sets the preview. A long one begins with the entries that need a look.
func (page *bankImportPage) show(result organizer.BankImport) {
	if page.Hidden = max(len(result.Items)-previewRowsMax, 0); page.Hidden > 0 {
		order := []string{"open", "waiting", "booked", "ignored", "known"}
		slices.SortStableFunc(result.Items, func(a, b organizer.BankEntry) int {
			return slices.Index(order, a.Result) - slices.Index(order, b.Result)
		})
		result.Items = result.Items[:previewRowsMax]
	}
	for i := range page.Fields {
		page.Fields[i].Used = result.Columns[page.Fields[i].Field]
	}
	page.Preview = &result
}

func bankRefundsPage(req *request, caller organizer.Caller) error {
	list, err := organizer.ListBankRefunds.Call(req.Context(), caller, organizer.None{})
	if err != nil {
		return err
	}
	return req.render("bankrefunds", struct {
		organizer.BankRefundList
		CanCreate bool
	}{list, slices.ContainsFunc(list.Items, func(r organizer.BankRefund) bool { return r.File == "" && r.Obstacle == "" })})
}

func changeRefundFile(req *request, caller organizer.Caller) error {
	ref := organizer.RefundFileRef{File: req.PostFormValue("file")}
	switch req.PostFormValue("action") {
	case "create":
		_, err := organizer.CreateRefundFile.Call(req.Context(), caller, organizer.RefundFileRequest{Holder: req.PostFormValue("holder")})
		return req.savedUnless(err, "The file is ready. Download it, and upload it to your bank once.")
	case "confirm":
		_, err := organizer.ConfirmRefundFile.Call(req.Context(), caller, ref)
		return req.savedUnless(err, "The file's refunds are recorded as paid out.")
	case "discard":
		_, err := organizer.DiscardRefundFile.Call(req.Context(), caller, ref)
		return req.savedUnless(err, "The file is discarded. Delete your copies of it.")
	}
	return apierror.Invalid("action", "click one of the buttons; nothing was changed")
}

func downloadRefundFile(req *request, caller organizer.Caller) error {
	file, err := organizer.DownloadRefundFile.Call(req.Context(), caller, organizer.RefundFileRef{File: req.PathValue("file")})
	if err != nil {
		return err
	}
	return operation.SendFile(req.Context(), req.w, file, req.d.Log)
}
