package operation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/bankstatement"
	"github.com/holdfast-db/holdfast/internal/office/bankmatch"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file imports a bank statement, and says which days of an account are complete.

func init() {
	handleBank(organizer.ImportBankStatement, importBankStatement)
	handleOrganization(organizer.ListBankAccounts, func(c *Call, _ *organizer.None) (organizer.BankAccountList, error) {
		summary, err := c.bankSummary()
		return organizer.BankAccountList{Items: showBankAccounts(summary.Accounts), Open: summary.Open, Unfinished: summary.Decided}, err
	})
}

// A statementLine is an entry of a file. Its state is 0 if it is not stored, and its reason then says why.
type statementLine struct {
	bankmatch.Decision
	payer   person.Payer
	isKnown bool // an earlier file had it
}

func importBankStatement(b *bankCall, in *organizer.BankImportRequest) (out organizer.BankImport, _ error) {
	if err := b.takeTurn(budget.File, bankstatement.MemoryBytes(in.Data)); err != nil {
		return out, err
	}
	summary, err := b.bankSummary()
	if err != nil {
		return out, err
	}
	statements, encoding, err := readStatements(in, summary.Accounts)
	if err != nil {
		return out, err
	}
	futureDay := dropFuturePeriods(statements, b.now())
	accounts, err := accountsOf(statements, encoding)
	if err != nil {
		return out, err
	}
	if summary.Decided > 0 && !in.DryRun {
		if err := b.finishInterrupted(); err != nil {
			return out, err
		}
	}
	lines := b.linesOf(statements)
	if err := b.matchLines(lines); err != nil {
		return out, err
	}
	if !in.DryRun {
		if err := b.bookLines(lines, accounts); err != nil {
			return out, err
		}
	}
	out = b.showImport(lines, in.DryRun)
	for i, a := range accounts {
		if at := slices.IndexFunc(summary.Accounts, func(stored organization.BankAccount) bool { return stored.IsSame(&a) }); at >= 0 {
			accounts[i] = summary.Accounts[at].With(a)
		}
	}
	out.Accounts = showBankAccounts(accounts)
	out.Columns = statements[0].Columns
	out.FutureDay = formatBankDay(holdfast.WallMs(futureDay))
	return out, nil
}

// readStatements reads a table as the account's last one was read, unless the request names columns. It also returns the encoding.
func readStatements(in *organizer.BankImportRequest, accounts []organization.BankAccount) (_ []bankstatement.Statement, encoding string, _ error) {
	var wrong mistakes
	given := bankstatement.Options{Encoding: in.Encoding, Columns: wrong.pairs("columns", in.Columns),
		Currency: holdfast.Currency(strings.ToLower(in.Currency)), Account: in.Account}
	if len(wrong) > 0 {
		return nil, "", apierror.Invalid("columns", "write each as FIELD=HEADING; nothing was booked")
	}
	plain, err := bankstatement.Read(in.Data, given)
	if len(in.Columns) > 0 || err == nil && len(plain[0].Columns) == 0 {
		return plain, in.Encoding, err
	}
	var found []bankstatement.Statement
	for _, a := range accounts {
		if len(a.Columns) == 0 {
			continue
		}
		remembered := bankstatement.Options{Encoding: cmp.Or(in.Encoding, a.Encoding), Columns: wrong.pairs("columns", a.Columns),
			Currency: cmp.Or(given.Currency, a.Currency), Account: cmp.Or(in.Account, a.Account)}
		switch read, err := bankstatement.Read(in.Data, remembered); {
		case err != nil || len(read[0].Columns) == 0:
		case found == nil:
			found = read
			encoding = remembered.Encoding
		case read[0].Account != found[0].Account || read[0].Currency != found[0].Currency:
			return nil, "", apierror.Invalid("account", "several of your accounts have such tables: name this one's IBAN and currency")
		}
	}
	if found == nil {
		return plain, in.Encoding, err
	}
	return found, encoding, nil
}

// dropFuturePeriods keeps statements that end after today from making any day complete, which would release seats. Their entries
// count, because banks book some with the next working day. It returns the latest such end, or zero.
func dropFuturePeriods(statements []bankstatement.Statement, now time.Time) (latest time.Time) {
	for i := range statements {
		s := &statements[i]
		if !s.Until.After(now) {
			continue
		}
		if s.Until.After(latest) {
			latest = s.Until
		}
		s.From = time.Time{}
		s.Until = time.Time{}
	}
	return latest
}

// accountsOf returns what some statements add to the records of their accounts.
func accountsOf(statements []bankstatement.Statement, encoding string) (accounts []organization.BankAccount, _ error) {
	balance := func(minor *int64) (b organization.BankBalance) {
		if minor != nil {
			b = organization.BankBalance{IsKnown: true, Minor: *minor}
		}
		return b
	}
	for _, s := range statements {
		more := organization.BankAccount{Account: s.Account, Currency: s.Currency}
		if !s.From.IsZero() {
			more.Periods = []organization.BankPeriod{{FromMs: s.From.UnixMilli(), UntilMs: s.Until.UnixMilli(),
				Opening: balance(s.Opening), Closing: balance(s.Closing)}}
		}
		for _, field := range slices.Sorted(maps.Keys(s.Columns)) {
			more.Columns = append(more.Columns, field+"="+s.Columns[field])
			more.Encoding = encoding
		}
		if at := slices.IndexFunc(accounts, func(a organization.BankAccount) bool { return a.IsSame(&more) }); at >= 0 {
			accounts[at] = accounts[at].With(more)
		} else {
			accounts = append(accounts, more)
		}
	}
	// They are stored last, so a mistake in them must show before anything is booked.
	return accounts, (&command.PutBankRecords{Organization: "any", Accounts: accounts}).Validate()
}

func (b *bankCall) linesOf(statements []bankstatement.Statement) (lines []statementLine) {
	nowMs := b.now().UnixMilli()
	for _, s := range statements {
		for _, e := range s.Entries {
			line := statementLine{payer: person.Payer{Name: e.Name, IBAN: e.IBAN, Text: e.Text}}
			line.BankEntry = organization.BankEntry{ID: e.ID, Kind: bankKindOf(e), Account: s.Account, Currency: e.Currency,
				AmountMinor: max(e.AmountMinor, -e.AmountMinor)}
			if !e.BookedOn.IsZero() {
				line.BookedMs = e.BookedOn.UnixMilli()
			}
			switch {
			case e.Kind == bankstatement.Pending:
				line.Reason = reasonPending
			case e.Kind == bankstatement.BatchWithoutParts && e.AmountMinor > 0:
				line.Reason = reasonBatch
			case e.AmountMinor == 0:
				line.Reason = reasonDebit
			case !organization.IsBankDayKept(line.BookedMs, nowMs):
				line.Reason = reasonTooOld
			}
			lines = append(lines, line)
		}
	}
	return lines
}

func bankKindOf(e bankstatement.Entry) organization.BankEntryKind {
	switch {
	case e.Kind == bankstatement.Reversal:
		return organization.BankReversal
	case e.Kind == bankstatement.ReturnedRefund:
		return organization.BankReturnedRefund
	case e.AmountMinor < 0:
		return organization.BankPayout
	}
	return organization.BankPayment
}

// matchLines decides the lines that are booked at the bank, and that the directory does not have.
func (b *bankCall) matchLines(lines []statementLine) error {
	b.books.InFile = map[holdfast.BankEntryID]bool{}
	for _, line := range lines {
		b.books.InFile[line.ID] = true
	}
	stored, err := b.storedBankEntries(slices.Collect(maps.Keys(b.books.InFile)))
	if err != nil {
		return err
	}
	var fresh []*statementLine
	var texts []string
	for i := range lines {
		line := &lines[i]
		if e, isStored := stored[line.ID]; isStored {
			line.BankEntry = e
			line.isKnown = true
		} else if line.Reason == "" {
			fresh = append(fresh, line)
			texts = append(texts, line.payer.Text)
		}
	}
	if err := b.readNamed(texts...); err != nil {
		return err
	}
	for _, line := range fresh {
		line.Decision = b.books.Match(line.BankEntry, line.payer.Text)
		if line.State == 0 {
			line.Reason = reasonDebit
		}
	}
	return nil
}

// bookLines stores and books the new lines. Only then do their days count as complete.
func (b *bankCall) bookLines(lines []statementLine, accounts []organization.BankAccount) error {
	var entries []organization.BankEntry
	var fresh []*statementLine
	payers := payersByEntry{}
	for i := range lines {
		if line := &lines[i]; line.State != 0 && !line.isKnown {
			fresh = append(fresh, line)
			entries = append(entries, line.BankEntry)
			payers[line.ID] = line.payer
		}
	}
	if err := b.decideAndBook(fmt.Sprintf("import %d entries", len(entries)), entries, payers); err != nil {
		return err
	}
	for i, line := range fresh {
		line.BankEntry = entries[i]
	}
	if err := b.putBankRecords(command.PutBankRecords{Accounts: accounts}); err != nil {
		return err
	}
	if slices.ContainsFunc(lines, func(line statementLine) bool { return line.Reason == reasonBatch }) {
		return nil // the file with its parts may pay some of the transfers
	}
	return b.coverTransfers()
}

func (b *bankCall) showImport(lines []statementLine, isDryRun bool) organizer.BankImport {
	out := organizer.BankImport{Items: []organizer.BankEntry{}}
	counts := map[string]*int{resultBooked: &out.Booked, resultOpen: &out.Open, resultKnown: &out.Known, resultWaiting: &out.Waiting,
		resultIgnored: &out.Ignored}
	for _, line := range lines {
		if isDryRun && !line.isKnown && line.State == organization.BankEntryDecided {
			line.State = organization.BankEntryBooked
		}
		item := b.showBankEntry(line.Decision, line.payer)
		if line.isKnown && line.State != organization.BankEntryDecided {
			item.Explanation = "Imported before, and " + map[string]string{resultBooked: "booked.", resultOpen: "still open.",
				resultIgnored: "dismissed."}[item.Result]
			item.Result = resultKnown
		}
		*counts[item.Result]++
		out.Items = append(out.Items, item)
	}
	return out
}

func formatBankDay(ms int64) string {
	if ms == 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format(time.DateOnly)
}

func showBankAccounts(accounts []organization.BankAccount) []organizer.BankAccount {
	all := []organizer.BankAccount{}
	for _, a := range accounts {
		out := organizer.BankAccount{Account: a.Account, Currency: a.Currency, CompleteUntil: formatBankDay(a.CompleteUntilMs())}
		for i := 1; i < len(a.Periods); i++ {
			first := a.Periods[i-1].UntilMs + organization.DayMs
			last := a.Periods[i].FromMs - organization.DayMs
			// If no day lies between them, only the balances show the gap. It is then on one of the two days.
			out.Gaps = append(out.Gaps, formatBankDay(min(first, last))+"/"+formatBankDay(max(first, last)))
		}
		all = append(all, out)
	}
	return all
}
