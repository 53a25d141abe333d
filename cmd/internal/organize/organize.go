// Package organize has the commands for organizers. They call only the operations of package organizer: over HTTP after
// "holdfast login", and in this process for an operator.
//
// A row of that table becomes a command without any code here: command.go builds it, field.go turns the fields of its
// request into arguments and flags, and output.go prints its response. The other files are named after groups of
// commands. They have what a row cannot say: reading files or standard input, asking a question, calling several
// operations, and responses that need more than a table.
package organize

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
)

// groups describes the first words of the commands.
var groups = map[string]string{
	"api-key": "Manage the keys with which an organization's programs sign in",
	"audit":   "Show who changed an event, its sale, its queue and its orders",
	"ballot":  "Follow a ballot, its demand and its winners, and download and verify its record",
	"bank":    "Import bank statements, decide their open entries, and pay refunds with a SEPA file",
	"checkin": "Check tickets in and out, and see who is in",
	"code": `Create, import, list, revoke and export access codes
Buyers need one in a phase of the sale whose audience is codes, and for the seats of an allocation that is not on sale.
The cluster stores only hashes: a code is printed once, when it is created, and the lists show its hash.`,
	"defaults":   "Show and change the seller, tax rates, fees and terms that new events get",
	"event":      "Create, open and watch events",
	"hold":       "Hold seats for a buyer, show and release holds",
	"import":     "Follow and undo the imports of tickets that were sold elsewhere",
	"invitation": "Invite colleagues by email",
	"order": `Sell tickets, and find, change and refund orders
ORDER is an order's id, or its short code such as K7M3QXA.`,
	"organization": "Show and change the quotas and payment accounts of organizations",
	"payment-link": "Let a customer of the box office pay online",
	"payments":     "Connect and try accounts, show and repeat payment work, compare it with the provider",
	"profile":      "Show and change an organization's name, logo, colour, texts and links",
	"turnstile":    "Exchange codes and scans with a venue's own turnstiles",
	"voucher":      "Set up gift vouchers, and look up and change a voucher",
	"queue":        "Manage the queue of an event",
	"rehearsal":    "List and stop the rehearsals that \"holdfast rehearse\" has started, and get their reports",
	"renewal":      "Give the holders of a season the first right to their seats, and follow their answers",
	"report":       "Print the reports of an event, or the ledger of all, as CSV, XLSX or JSON",
	"waitlist":     "List the people who wait for returned tickets, and remove them",
	"review":       "Find touts among the buyers of a show, ban them, and cancel their orders",
	"translation":  "Translate an organization's own texts",
	"user":         "Manage the people who work for an organization",
	"venue":        "Save venues with their seating plans, and convert plans from and to the formats of other programs",
	"webhook":      "Manage the endpoints that are notified of an organization's orders",
}

// handwritten has the commands that need code. Each takes the place of what the rows with that Command would give.
var handwritten = map[string]func(*cli.App) *command{
	"audit export":       auditExport,
	"audit list":         auditList,
	"ballot verify":      ballotVerify,
	"checkin export":     checkinExport,
	"checkin scan":       checkinScan,
	"code create":        codeCreate,
	"code export":        codeExport,
	"code import":        codeImport,
	"code revoke":        codeRevoke,
	"event apply":        eventApply,
	"event cancel":       eventCancel,
	"event check":        eventCheck,
	"event example":      eventExample,
	"event email":        eventEmail,
	"event open":         eventOpen,
	"event plan":         eventPlan,
	"event postpone":     eventPostpone,
	"event progress":     eventProgress,
	"event publish":      eventPublish,
	"event schema":       eventSchema,
	"event show":         eventShow,
	"event venue":        eventVenue,
	"event watch":        eventWatch,
	"import undo":        importUndo,
	"order change":       orderChange,
	"order erase-buyer":  orderEraseBuyer,
	"order find":         orderFind,
	"order import":       orderImport,
	"turnstile export":   turnstileExport,
	"order invoice":      orderInvoice,
	"order list":         orderList,
	"order receipts":     orderReceipts,
	"order refund":       orderRefund,
	"order resend":       orderResend,
	"order search":       orderSearch,
	"order sell":         orderSell,
	"order cash-report":  orderCashReport,
	"order tickets":      orderTickets,
	"payment-link send":  paymentLinkSend,
	"payments connect":   paymentsConnect,
	"payments selftest":  paymentsSelftest,
	"profile set":        profileSet,
	"profile test-email": profileTestEmail,
	"queue verify-draw":  queueVerifyDraw,
	"rehearse":           rehearse,
	"report guests":      eventReport("guests"),
	"report ledger":      reportLedger,
	"report orders":      eventReport("orders"),
	"report receipts":    reportReceipts,
	"report sales":       eventReport("sales"),
	"report tickets":     eventReport("tickets"),
	"user set":           userSet,
	"translation set":    translationSet,
}

// AddCommands adds the commands of all operations to root, each below its group. It panics if a row names an argument or
// a column that its types lack, or shares its command with another row although that is not written by hand.
func AddCommands(root *cobra.Command, a *cli.App) {
	commands := map[string]*command{}
	for name, build := range handwritten {
		commands[name] = build(a)
	}
	for _, row := range organizer.All() {
		if handwritten[row.Command] != nil {
			continue
		}
		if commands[row.Command] != nil {
			panic("organize: several rows have the command " + row.Command)
		}
		commands[row.Command] = generate(a, row)
	}
	for name, c := range commands {
		parent := root
		if group, verb, inGroup := strings.Cut(name, " "); inGroup {
			parent = Group(root, group)
			name = verb
		}
		c.Use = strings.TrimSpace(name + " " + c.Use)
		parent.AddCommand(c.Command)
	}
	root.AddCommand(loginCommand(a), logoutCommand(a))
	Group(root, "venue").AddCommand(venueImport(a.Console), venueExport(a.Console))
}

// Group returns the subcommand of root that has this name, such as "event". It adds it if there is none.
func Group(root *cobra.Command, name string) *cobra.Command {
	for _, c := range root.Commands() {
		if c.Name() == name {
			return c
		}
	}
	short, help, _ := strings.Cut(groups[name], "\n")
	c := &cobra.Command{Use: name, Short: short, Long: longHelp(short, help)}
	root.AddCommand(c)
	return c
}

// Print calls an operation for an organization, which may be empty, and prints the response as the operation's own command
// does. It is for an operator's command that ends by showing what it has changed.
func Print[In, Out any](a *cli.App, cmd *cobra.Command, organization string, op organizer.Operation[In, Out], in In) error {
	return printResult(&command{Command: cmd, app: a, organization: organization}, op, in)
}
