package errortext

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"math"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

func TestTheMostSpecificTextIsChosen(t *testing.T) {
	german := locale.Find("de")
	for _, c := range []struct {
		l                   *locale.Locale
		status              int
		code, subcode, want string
	}{
		{locale.English, http.StatusConflict, "event_paused", "", "The sale is paused. Try again when it resumes."},
		{german, http.StatusConflict, "ticket_not_valid", "", "Das Ticket ist nicht gültig. Es wurde nichts geändert."},
		{locale.English, http.StatusConflict, "event_closed", "answer_missing", "Please answer this question."},
		{locale.English, http.StatusConflict, "event_closed", "of_a_newer_frontend", "The sale has ended."},
		{locale.English, http.StatusTooManyRequests, "overloaded", "", "The shop is very busy. Please try again in a moment."},
	} {
		if got := Of(c.l, c.status, c.code, c.subcode); got != c.want {
			t.Errorf("%s %s in %s: %q, want %q", c.code, c.subcode, c.l.Tag, got, c.want)
		}
	}
}

func TestTextsAreSentencesWithoutJargonInEveryLanguage(t *testing.T) {
	sentences := regexp.MustCompile(`^\p{Lu}[^;:]*\.$`)
	jargon := regexp.MustCompile(`(?i)\b((the|this) hold|shard|cluster|token|frontend|idempotency|bytes?|challenge|json)\b`)
	for code, english := range texts {
		for _, l := range locale.All {
			text := Of(l, http.StatusConflict, code, "")
			if !sentences.MatchString(text) || jargon.MatchString(text) || l != locale.English && text == english {
				t.Errorf("for %s, a buyer would read in %s: %s", code, l.Name, text)
			}
		}
	}
}

// Every error that a buyer can meet has a text of its own, and every text has an error.
func TestEveryErrorHasAText(t *testing.T) {
	found := scanSources(t)
	for o := range holdfast.Outcome(math.MaxUint8) {
		if !strings.HasPrefix(o.Error(), "unknown outcome") && !slices.Contains(staffOutcomes, o) {
			found.errors = append(found.errors, errorInSource{"package holdfast", o.String(), o.Error()})
			found.literals[o.String()] = true
		}
	}
	for _, kind := range []holdfast.Kind{holdfast.Unavailable, holdfast.Unknown, holdfast.Halted, holdfast.Internal} {
		// Package server gives all errors of such a kind the same message.
		found.errors = append(found.errors, errorInSource{"package holdfast", kind.String(), ""})
		found.literals[kind.String()] = true
	}
	if len(found.errors) < len(texts)/2 {
		t.Fatalf("only %d errors were found, want at least %v", len(found.errors), len(texts)/2)
	}
	first := map[string]errorInSource{}
	for _, e := range found.errors {
		other, shared := first[e.key]
		switch {
		case slices.Contains(forPrograms, e.key):
		case texts[e.key] == "":
			t.Errorf("%s: texts has no row %q for %q; a code that is not a literal needs a subcode", e.at, e.key, e.message)
		case shared && other.message != e.message:
			t.Errorf("%s and %s are different errors with the text of %q: give one a subcode", e.at, other.at, e.key)
		}
		first[e.key] = e
	}
	for key := range texts {
		if !found.literals[key] {
			t.Errorf("no error has the code or subcode %q", key)
		}
	}
}

// buyerFiles are the sources whose errors buyers can meet.
var buyerFiles = []string{
	"../*/*.go", "../../frontend/*.go", "../../office/rehearsalhttp/*.go", "../../document/ticket/*.go",
	"../../document/wallet/*.go", "../../../client/email/*.go",
}

// forPrograms lists the codes of errors in buyerFiles that only programs or staff get.
var forPrograms = []string{"no_load_generator", "payment_forged", "shop_key", "too_large"}

// staffOutcomes lists the outcomes that only staff and programs can meet.
var staffOutcomes = []holdfast.Outcome{
	holdfast.OK, holdfast.CommandExpired, holdfast.CommandIDInFuture, holdfast.CommandReused, holdfast.EventChanged,
	holdfast.SearchDeferred, holdfast.DecisionsFull, holdfast.AddresseesFull, holdfast.NotesFull, holdfast.NoteUnknown, holdfast.BuyerStillNeeded,
	holdfast.MetadataFull,
	holdfast.UpgradePending, holdfast.EventMigrated, holdfast.EventNotMigratable, holdfast.EventOffloaded,
	holdfast.EventNotFinished, holdfast.EventConflict, holdfast.EventsFull, holdfast.ImagesFull, holdfast.UsersFull,
	holdfast.NotAnOwner, holdfast.ProfileChanged, holdfast.InvitationUnknown, holdfast.WebhookUnknown, holdfast.PlanChanged,
	holdfast.VenueUnknown, holdfast.BankRecordChanged, holdfast.NoDonationToRefund, holdfast.CustomerChanged, holdfast.CustomersFull,
	holdfast.NameTaken, holdfast.OrganizationFull, holdfast.KeysFull, holdfast.CodesFull, holdfast.AmountMismatch,
	holdfast.PaymentReused, holdfast.QueueConflict, holdfast.BeaconPending, holdfast.BeaconInvalid,
	holdfast.PaymentAccountMismatch, holdfast.PaymentUnknown, holdfast.PaymentInUse, holdfast.InvoiceRefused,
	holdfast.InvoiceNotOpen, holdfast.RefundPending, holdfast.RefundTooLarge, holdfast.LedgerFull,
	holdfast.OrderNotPaid, holdfast.OrderDisputed, holdfast.DisputesFull, holdfast.SeatNotInOrder, holdfast.EffectNotFound,
	holdfast.RestoreEpochStale, holdfast.ScanNotFound, holdfast.ScanIDReused, holdfast.ScansFull, holdfast.SeatTaken,
}

// errorInSource is a place that makes an error. key is its subcode, or else its code; it is empty if that is no literal.
type errorInSource struct{ at, key, message string }

type sourceScan struct {
	errors   []errorInSource
	literals map[string]bool // all strings outside this package
}

func scanSources(t *testing.T) sourceScan {
	found := sourceScan{literals: map[string]bool{}}
	for _, pattern := range buyerFiles {
		names, err := filepath.Glob(pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("%s: %v", pattern, err)
		}
		for _, name := range names {
			pkg := filepath.Base(filepath.Dir(name))
			if !strings.HasSuffix(name, "_test.go") && pkg != "errortext" {
				found.addFile(t, name)
			}
		}
	}
	return found
}

func (s *sourceScan) addFile(t *testing.T, name string) {
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, name, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	subcodes := map[ast.Node]string{} // of the calls on whose result WithSubcode is called
	ast.Inspect(f, func(n ast.Node) bool {
		add := func(key string, message ast.Expr) {
			s.errors = append(s.errors, errorInSource{fset.Position(n.Pos()).String(), key, types.ExprString(message)})
		}
		switch n := n.(type) {
		case *ast.BasicLit:
			s.literals[literal(n)] = true
		case *ast.CallExpr:
			function, _ := n.Fun.(*ast.SelectorExpr)
			switch {
			case function == nil:
			case function.Sel.Name == "WithSubcode":
				subcodes[function.X] = literal(n.Args[0])
			case types.ExprString(function) == "apierror.New":
				add(cmp.Or(subcodes[n], literal(n.Args[1])), n.Args[2])
			case function.Sel.Name == "InvalidInput", function.Sel.Name == "LimitExceeded":
				add(literal(n.Args[1]), n.Args[2])
			}
		case *ast.CompositeLit:
			fields := fieldsOf(n)
			key := cmp.Or(literal(fields["Subcode"]), literal(fields["Code"]))
			kind := types.ExprString(n.Type)
			// An error without a literal message passes another one on.
			if literal(fields["Message"]) != "" && (kind == "apierror.Error" || kind == "holdfast.Error" && key != "") {
				add(key, fields["Message"])
			}
		}
		return true
	})
}

func fieldsOf(composite *ast.CompositeLit) map[string]ast.Expr {
	fields := map[string]ast.Expr{}
	for _, element := range composite.Elts {
		if field, ok := element.(*ast.KeyValueExpr); ok {
			fields[types.ExprString(field.Key)] = field.Value
		}
	}
	return fields
}

// literal returns the value of a constant string, the first part of a concatenation, or "" for any other expression.
func literal(e ast.Expr) (value string) {
	switch e := e.(type) {
	case *ast.BasicLit:
		value, _ = strconv.Unquote(e.Value)
	case *ast.BinaryExpr:
		value = literal(e.X)
	case *ast.SelectorExpr:
		if types.ExprString(e) == "apierror.Draining" {
			value = apierror.Draining
		}
	}
	return value
}
