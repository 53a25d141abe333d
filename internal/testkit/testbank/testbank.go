// Package testbank is an organizer's bank account for tests. It keeps its own record of what has come and gone, with which a
// test compares holdfast's books.
package testbank

import (
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// IBAN is that of every Account.
const IBAN = "DE02120300000000202051"

// NumberedIBAN returns another valid IBAN for each n from 0 to a billion.
func NumberedIBAN(n int) string {
	const bank, germany = 37040044, 131400 // the letters DE, and two zeros for the check digits
	rest := (bank*10_000_000_000 + int64(n)) % 97
	return fmt.Sprintf("DE%02d%d%010d", 98-(rest*1_000_000+germany)%97, bank, n)
}

// Account is an account in euros. Its zero value is empty. It is safe for concurrent use.
type Account struct {
	mu       sync.Mutex
	entries  []Entry
	executed map[string]bool // by the message id of a SEPA file
}

// Entry is a credit or, if its amount is negative, a debit.
type Entry struct {
	AmountMinor int64
	IBAN, Text  string // IBAN is that of the other party

	day string
}

// Receive books a credit today.
func (a *Account) Receive(e Entry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.book(e)
}

func (a *Account) book(e Entry) {
	e.day = time.Now().UTC().Format(time.DateOnly)
	a.entries = append(a.entries, e)
}

// Execute pays the transfers of a SEPA file, and returns their debits. Like most banks, it ignores a file that it has had before.
func (a *Account) Execute(file organizer.File) (debits []Entry, _ error) {
	var text bytes.Buffer
	if err := file.Write(&text); err != nil {
		return nil, err
	}
	var order struct {
		ID        string `xml:"CstmrCdtTrfInitn>GrpHdr>MsgId"`
		Transfers []struct {
			Amount string `xml:"Amt>InstdAmt"`
			IBAN   string `xml:"CdtrAcct>Id>IBAN"`
			Text   string `xml:"RmtInf>Ustrd"`
		} `xml:"CstmrCdtTrfInitn>PmtInf>CdtTrfTxInf"`
	}
	if err := xml.Unmarshal(text.Bytes(), &order); err != nil {
		return nil, err
	}
	for _, t := range order.Transfers {
		euros, cents, _ := strings.Cut(t.Amount, ".")
		minor, err := strconv.ParseInt(euros+cents, 10, 64)
		if err != nil || len(cents) != 2 {
			return nil, fmt.Errorf("the SEPA file %s has the amount %q", order.ID, t.Amount)
		}
		debits = append(debits, Entry{AmountMinor: -minor, IBAN: t.IBAN, Text: t.Text})
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	if a.executed[order.ID] {
		return nil, nil
	}
	if a.executed == nil {
		a.executed = map[string]bool{}
	}
	a.executed[order.ID] = true
	for _, debit := range debits {
		a.book(debit)
	}
	return debits, nil
}

// Entries returns all entries, the oldest first.
func (a *Account) Entries() []Entry {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.entries[:len(a.entries):len(a.entries)]
}

// Statement returns the request that imports the latest entries as a table, or all if there are fewer. An entry's text begins
// with its number, so that it is the same entry in every statement. The table begins earlier if it would have only the second of two
// equal entries: holdfast leaves that one to staff, because it may be the first with another text.
func (a *Account) Statement(latest int) (organizer.BankImportRequest, error) {
	rows := [][]string{{"Date", "Amount", "Currency", "Name", "IBAN", "Text"}}
	entries := a.Entries()
	first := max(len(entries)-latest, 0)
	for i := len(entries) - 1; i >= first; i-- {
		first = min(first, slices.Index(entries, entries[i]))
	}
	for i := first; i < len(entries); i++ {
		e := entries[i]
		amount := holdfast.Money{AmountMinor: e.AmountMinor, Currency: "eur"}.Decimal()
		rows = append(rows, []string{e.day, amount, "EUR", "Ann Payer", e.IBAN, fmt.Sprintf("Entry %d for %s", i+1, e.Text)})
	}
	var table bytes.Buffer
	err := csv.NewWriter(&table).WriteAll(rows)
	return organizer.BankImportRequest{Data: table.Bytes(), Account: IBAN}, err
}
