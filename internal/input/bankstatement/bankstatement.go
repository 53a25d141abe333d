// Package bankstatement reads the files in which banks list what was booked on an account: camt.052, 053 and 054 (ISO 20022),
// MT940, OFX, a zip of such files, and tables. A file is read completely or refused: an unreadable amount never becomes
// zero, and the entries must lead from the opening balance to the closing balance.
//
// Each entry gets an id that is the same in every file which has it; id.go says how. docs/organizers/bank-transfer.md describes the
// rules for organizers.
package bankstatement

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
)

// Options have what a file may not say itself.
type Options struct {
	// Encoding is as in package spreadsheet. It is needed only for a text that is not Unicode and does not declare another.
	Encoding string
	// Columns gives the heading of a table's column for any of Fields. The others are recognized by their usual headings.
	// An empty heading means that the table has no such column.
	Columns map[string]string
	// Currency and Account are for a table without them.
	Currency holdfast.Currency
	Account  string
}

// Encodings lists those in which banks write, for a form. The first is the default.
var Encodings = append(slices.Clone(spreadsheet.Encodings),
	spreadsheet.Encoding{Name: "ibm852", Label: "Central European (DOS, code page 852)"})

// Statement is what a file says about one account in one currency.
type Statement struct {
	// Format is camt.052, camt.053, camt.054, MT940, OFX, or CSV for any table.
	Format string
	// Account is an IBAN without spaces where the file has one, or the German or Polish number from which it follows.
	Account  string
	Currency holdfast.Currency
	// From and Until are the first and the last booking day that it covers completely, at midnight UTC. They are zero if it
	// promises none, as camt.052 and 054 do. A table or an OFX file covers the days from its first entry to the day before its
	// last, which may not have been over.
	From, Until time.Time
	// Opening and Closing are the booked balances in minor units, or nil. Closing includes all entries, also those after Until.
	Opening, Closing *int64
	// Entries has the parts of a batch in place of the batch. It lacks those that an earlier statement of the same upload has.
	// The oldest day comes first, and pending entries come last.
	Entries []Entry
	// Columns has the headings of a table that were used, as Options.Columns takes them.
	Columns map[string]string
}

// Entry is one movement of money.
type Entry struct {
	// ID is the same in every file that has the entry. Equal entries of one statement have different ids.
	ID holdfast.BankEntryID
	// BookedOn is the bank's day, at midnight UTC. A pending entry may have none.
	BookedOn    time.Time
	AmountMinor int64 // negative if the money went out
	Currency    holdfast.Currency
	Kind        Kind
	// Name and IBAN are the other party's, as far as the file has them. An IBAN has passed its check.
	Name, IBAN string
	// Text is one line with the remittance text, structured references and the end-to-end id, with "; " between them.
	Text string
	// EndToEndID is the sender's id of the transfer, or empty. A returned refund has the one from our SEPA file.
	EndToEndID string
	// BankReference is the bank's own id, or empty. The parts of a batch have that of the batch. Some banks repeat their ids.
	BankReference string
}

// Kind says what an entry means.
type Kind int

// The kinds.
const (
	// Payment is an ordinary booked entry, in either direction.
	Payment Kind = iota
	// Reversal takes back money that had come in. Its amount is negative.
	Reversal
	// ReturnedRefund is money that had gone out, and has come back.
	ReturnedRefund
	// Pending is not booked yet, and may never be. It gets another id when it is.
	Pending
	// BatchWithoutParts is a sum of payments that another file lists, usually a camt.054.
	BatchWithoutParts
)

// Read returns the statements of a file, at least one, with the earliest first. An error is a *holdfast.Error of the kind
// Invalid, whose message names the cause, the line, and what helps.
func Read(data []byte, o Options) ([]Statement, error) {
	found, err := readUpload(data, o)
	if err == nil {
		found, err = finish(found)
	}
	if err != nil {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Message: err.Error()}
	}
	return identify(found), nil
}

const formatsAdvice = "download the statement from your bank as camt.053, camt.052, camt.054, MT940, OFX or CSV"

var errFormat = errors.New("this is no bank statement that holdfast reads: " + formatsAdvice)

func readUpload(data []byte, o Options) ([]statement, error) {
	if len(data) > BytesMax {
		return nil, errBytes
	}
	if isZip(data) {
		return readZip(data, o)
	}
	f, err := openText(data, o.Encoding)
	switch {
	case err != nil:
		return nil, err
	case f == nil:
		return readTable(data, o)
	}
	if err := f.measure(f.text, &tally{}); err != nil {
		return nil, err
	}
	return f.read(f.text)
}

// textFile is a file in one of the banks' formats, in UTF-8.
type textFile struct {
	text []byte
	// measure checks the limits, many times faster than read parses.
	measure func(text []byte, count *tally) error
	read    func(text []byte) ([]statement, error)
}

// headBytes is how much of a file is searched for the marks of its format.
const headBytes = 4 << 10

var (
	ofxMark = regexp.MustCompile(`^\s*(?:<\?xml[^>]*>\s*)?(?:OFXHEADER:|<\??OFX)`)
	xmlMark = regexp.MustCompile(`^\s*<[?!\pL]`)
	// mt940Mark takes no field behind a quote, because a payer's text in a table can have any line.
	mt940Mark = regexp.MustCompile(`^(?:[^"]*(?:[\r\n\x01]|\{4:))?:(?:20|25|6[02][FM]|61):`)
	// declaration matches the encoding that an XML or OFX file names.
	declaration = regexp.MustCompile(`^\s*<\?xml[^>]*\sencoding\s*=\s*["']([\w.:-]+)|(?m)^ENCODING:(UTF-8)|^CHARSET:(?:(\d+)|(ISO[\d-]+))`)
)

// openText returns nil for a file that can only be a table.
func openText(data []byte, encoding string) (*textFile, error) {
	head, err := spreadsheet.Decode(data[:min(len(data), headBytes)], encoding)
	if err != nil {
		return nil, err
	}
	var f textFile
	switch {
	case bytes.HasPrefix(data, []byte("%PDF-")):
		return nil, errors.New("this is a PDF file: " + formatsAdvice)
	case ofxMark.Match(head):
		f = textFile{measure: measureOFX, read: readOFX}
		encoding = declaredEncoding(head, encoding)
	case xmlMark.Match(head):
		f = textFile{measure: measureCamt, read: readCamt}
		encoding = declaredEncoding(head, encoding)
	case mt940Mark.Match(head):
		f = textFile{measure: measureMT940, read: readMT940}
	default:
		return nil, nil
	}
	if f.text, err = spreadsheet.Decode(data, encoding); err != nil {
		return nil, err
	}
	// A Unicode file may have the replacement character itself, where a bank has damaged a name.
	if at := bytes.Index(f.text, []byte(string(utf8.RuneError))); at >= 0 && !bytes.Contains(data, f.text[at:at+3]) {
		return nil, fmt.Errorf("line %d has letters of another encoding: name the file's encoding, such as windows-1252, "+
			"or ibm852 for many Polish banks", lineAt(f.text, at))
	}
	return &f, nil
}

// declaredEncoding prefers the file's word to the person's, whose choice may be left over from another file.
func declaredEncoding(head []byte, named string) string {
	match := declaration.FindSubmatch(head)
	switch {
	case match == nil:
		return named
	case match[3] != nil:
		return "cp" + string(match[3])
	}
	return string(slices.Concat(match[1], match[2], match[4]))
}

func lineAt(text []byte, offset int) int { return 1 + bytes.Count(text[:offset], []byte("\n")) }

func errAt(line int, err error) error { return fmt.Errorf("line %d: %w", line, err) }
