package operate

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

func (a *app) personCommand() *cobra.Command {
	c := &cobra.Command{Use: "person", Short: "Erase personal data of buyers, and check that all nodes have done so"}
	c.AddCommand(a.personErase(), a.personStatus())
	return c
}

// eraseFlags select whose data to erase. Exactly one of email, abandoned, all or a list of orders must be given.
type eraseFlags struct {
	mail, abandoned, all, yes    bool
	invoices                     bool // erase their addressees too
	organization, masterKeysFile string
}

func (a *app) personErase() *cobra.Command {
	var f eraseFlags
	c := &cobra.Command{
		Use:   "erase [EVENT] [ORDER...]",
		Short: "Erase buyers' names and addresses for good",
		Long: `Erase buyers' names and addresses permanently, by destroying the keys that decrypt them on all nodes. The data is then
unreadable in logs, snapshots and backups too. Orders, seats and payments do not change. An ORDER stands for its whole
purchase, with staff's notes. --all keeps a buyer with a ticket for a later or upcoming date, until that date is erased.

Invoices keep their addressee for the years of seller.invoice_years, under a key of their own. That needs the master
keys for every buyer who has paid. --erase-invoices erases without them, and the invoices are then lost.

With --email and without EVENT, it erases the address in all events: in orders, tickets that were transferred to it, open
holds, waitlists and ballots. Of the offloaded events, it opens only those that have the address.

Exit code 3: not all nodes have confirmed yet; the output names them. They receive the erasure from the other nodes when
they are back. Run the same command again to check.`,
		Example: `  holdfast person erase concert ord_0000018b0a5e4f1c9d2a6b3c8e7f0011 --master-keys-file keys
  echo anna@example.org | holdfast person erase concert --email --master-keys-file keys
  echo anna@example.org | holdfast person erase --email --organization acme --master-keys-file keys
  holdfast person erase concert --abandoned`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return a.eraseEverywhere(cmd, f)
			}
			if f.organization != "" {
				return console.Usage(cmd, "give either an event or --organization")
			}
			c, event, err := a.ConnectEventRef(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if !f.hasOneSelector(args[1:]) {
				return console.Usage(cmd, "select whom to erase: give orders, or one of --email, --abandoned, --all")
			}
			if f.all {
				return a.eraseEveryone(cmd, c, f, event)
			}
			holds, err := f.find(cmd, c, event, args[1:])
			if err != nil {
				return err
			}
			a.Progress("erasing %s", describeRecords(holds, args[0]))
			return a.erase(cmd.Context(), c, f, holds, 0)
		},
	}
	c.Flags().BoolVar(&f.mail, "email", false, "all orders of the email address on standard input")
	c.Flags().StringVar(&f.organization, "organization", "", "with --email and no event: only in the events of this organization")
	c.Flags().BoolVar(&f.abandoned, "abandoned", false, "everyone who entered an address and did not buy")
	c.Flags().BoolVar(&f.all, "all", false, "everyone who bought or began to buy: for an event that is over")
	c.Flags().BoolVar(&f.yes, "yes", false, "with --all: even if the event is not over")
	c.Flags().BoolVar(&f.invoices, "erase-invoices", false, "do not keep the addressees of invoices")
	c.Flags().StringVar(&f.masterKeysFile, "master-keys-file", os.Getenv(cli.MasterKeysEnv),
		"file with the master keys, for --email and invoices; also from "+cli.MasterKeysEnv)
	return c
}

// readAddress returns the address on standard input, and a vault that can find it.
func (f eraseFlags) readAddress(cmd *cobra.Command, c *client.Client) (*person.Vault, email.Address, error) {
	masters, err := person.ReadMasterKeys(f.masterKeysFile)
	if err != nil {
		return nil, email.Address{}, err
	}
	line, err := cli.ReadLine(cmd.InOrStdin())
	if err != nil {
		return nil, email.Address{}, err
	}
	mail, err := email.Parse(line)
	return person.NewVault(masters, person.StoreOf(c)), mail, err
}

// keepInvoices must succeed before any of the records is erased.
func (f eraseFlags) keepInvoices(ctx context.Context, c *client.Client, found person.Records) error {
	if f.invoices {
		return nil
	}
	invoices := person.Invoices{Client: c}
	if f.masterKeysFile != "" {
		masters, err := person.ReadMasterKeys(f.masterKeysFile)
		if err != nil {
			return err
		}
		invoices.Vault = person.NewVault(masters, person.StoreOf(c))
	}
	return invoices.Keep(ctx, found)
}

// eraseEverywhere erases an address in all events.
func (a *app) eraseEverywhere(cmd *cobra.Command, f eraseFlags) error {
	if !f.mail || f.abandoned || f.all {
		return console.Usage(cmd, "name an event; only --email works without one")
	}
	return a.WithClient(func(cmd *cobra.Command, c *client.Client, _ []string) error {
		ctx := cmd.Context()
		vault, mail, err := f.readAddress(cmd, c)
		if err != nil {
			return err
		}
		found, err := vault.FindEverywhere(ctx, c, mail, f.organization)
		if err != nil {
			return err
		}
		a.Progress("erasing the name and the address in %d events", len(found.Events()))
		consents, err := eraseCustomerRecords(ctx, c, vault, mail, f.organization)
		if err != nil {
			return err
		}
		return a.erase(ctx, c, f, found, consents)
	})(cmd, nil)
}

// eraseCustomerRecords erases the consent and the bounces of an address in an organization, or in all if that is empty. It returns
// the number of consents.
func eraseCustomerRecords(ctx context.Context, c *client.Client, vault *person.Vault, mail email.Address, organization string) (
	consents int, err error,
) {
	organizations := []string{organization}
	if organization == "" {
		if organizations, err = allOrganizations(ctx, c); err != nil {
			return 0, err
		}
	}
	records := customer.Store{Client: c}.ForStaff("")
	for _, name := range organizations {
		address := vault.EmailHash(name, mail)
		record, err := records.Read(ctx, name, address)
		if err == nil {
			_, err = records.Erase(ctx, name, address) // a node that is down learns it later
		}
		if err != nil {
			return consents, err
		}
		if !record.Consent.IsZero() {
			consents++
		}
	}
	return consents, nil
}

// allOrganizations includes those without an order, which can have subscribers too.
func allOrganizations(ctx context.Context, c *client.Client) ([]string, error) {
	names, err := person.Sellers(ctx, c)
	if err != nil {
		return nil, err
	}
	listed, err := admin.Of(c).Organizations(ctx, "")
	for _, o := range listed {
		names = append(names, o.Organization.Name)
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// eraseEveryone erases all personal data of an event, except the buyers whom the shard keeps for another date.
func (a *app) eraseEveryone(cmd *cobra.Command, c *client.Client, f eraseFlags, event holdfast.EventRef) error {
	ctx := cmd.Context()
	e, err := c.Event(ctx, event)
	if err != nil {
		return err
	}
	all, err := person.RecordsOfEvent(ctx, c, event)
	if err != nil {
		return err
	}
	what := describeRecords(all.Records, e.Name)
	if !e.Over && !f.yes && len(all.Records) > 0 {
		return console.Usage(cmd, "the event is not over, and its buyers would get no more emails; this "+
			"destroys %s and cannot be undone: add --yes", what)
	}

	a.Progress("erasing %s", what)
	if err := f.keepInvoices(ctx, c, all.Records); err != nil {
		return err
	}
	deleted, failure := all.DeleteUnneeded(ctx, c)
	if !all.IsComplete || failure != nil {
		cmd.PrintErrln("Not everyone could be erased in one call: run the command again.")
	} else if kept := len(all.Records) - len(deleted); kept > 0 {
		cmd.PrintErrf("Buyers who are kept for another date of the show, and are erased with it: %d\n", kept)
	}
	out, err := destroyKeys(ctx, c, deleted)
	if err != nil {
		return err
	}
	return a.printErasure(out, failure)
}

func describeRecords(all person.Records, event string) string {
	return fmt.Sprintf("the names and addresses of %d orders and holds of %s", len(all), event)
}

func (f eraseFlags) hasOneSelector(orders []string) bool {
	selectors := 0
	for _, given := range []bool{f.mail, f.abandoned, f.all, len(orders) > 0} {
		if given {
			selectors++
		}
	}
	return selectors == 1
}

// find returns the records whose personal data is to be erased.
func (f eraseFlags) find(
	cmd *cobra.Command, c *client.Client, event holdfast.EventRef, orders []string,
) (found person.Records, err error) {
	ctx := cmd.Context()
	switch {
	case f.mail:
		vault, mail, err := f.readAddress(cmd, c)
		if err != nil {
			return nil, err
		}
		return vault.FindByEmail(ctx, c, event, mail)
	case f.abandoned:
		holds, err := person.AbandonedHolds(ctx, c, event, person.PersonHoldsMax)
		found.Add(event.ID, holds...)
		return found, err
	}
	for _, text := range orders {
		if code, err := holdfast.ParseOrderCode(text); err == nil {
			o, err := conn.Ask(cmd.Context(), c, event, query.OrderByCode, query.OrderCodeRequest{Code: code})
			if err != nil {
				return nil, err
			}
			found.Include(person.BuyerOf(&o))
			continue
		}
		id, err := holdfast.ParseOrderID(text)
		if err != nil {
			return nil, err
		}
		o, err := c.GetOrder(cmd.Context(), event, id)
		if err != nil {
			return nil, err
		}
		found.Include(person.BuyerOf(&o))
	}
	return found, nil
}

// erase erases the buyers' personal data for the given holds. It first destroys the encryption keys on all nodes, which
// makes the data unreadable, and then deletes the encrypted data and the hash of the address. consents is for the output.
func (a *app) erase(ctx context.Context, c *client.Client, f eraseFlags, found person.Records, consents int) error {
	if err := f.keepInvoices(ctx, c, found); err != nil {
		return err
	}
	out, err := destroyKeys(ctx, c, found)
	if err != nil {
		return err
	}
	out.Consents = consents
	var failures []error
	if out.Complete || !f.mail { // the hash goes with the ciphertext, and the next run needs it to find the orders
		failures = found.Each(func(r person.Record) error {
			return person.StoreOf(c).ErasePerson(ctx, holdfast.EventRef{ID: r.Event}, r.Hold)
		})
	}
	return a.printErasure(out, cmp.Or(failures...))
}

func destroyKeys(ctx context.Context, c *client.Client, found person.Records) (erasedOutput, error) {
	var events []string
	for _, event := range found.Events() {
		events = append(events, event.String())
	}
	holds := found.Holds()
	out := erasedOutput{
		Event:    strings.Join(events, " "),
		Holds:    len(holds),
		Orders:   []string{},
		Complete: true,
		Nodes:    []erasedNode{},
	}
	for batch := range slices.Chunk(holds, person.ErasuresPerCallMax) {
		erasure, err := person.StoreOf(c).ErasePersons(ctx, batch)
		if err != nil {
			return out, err
		}
		out.Complete = out.Complete && erasure.Complete()
		out.addBatch(erasure)
	}
	for _, hold := range holds {
		out.Orders = append(out.Orders, hold.Order().String())
	}
	return out, nil
}

// printErasure prints the result, and returns the shard's failure or else that of the nodes.
func (a *app) printErasure(out erasedOutput, failure error) error {
	if err := a.Print(out); err != nil {
		return err
	}
	if failure != nil {
		return failure
	}
	if !out.Complete {
		return &console.CheckFailed{Message: "not all nodes have destroyed the keys yet"}
	}
	return nil
}

type erasedOutput struct {
	Event string `json:"event"` // several are separated by spaces
	Holds int    `json:"holds"`
	// Consents counts the organizations that had a consent to marketing.
	Consents int `json:"consents,omitempty"`
	// Orders has one order id for each hold whose personal data was erased. Holds that were never sold are included,
	// under the id that their order would have had.
	Orders   []string     `json:"orders"`
	Complete bool         `json:"complete"`
	Nodes    []erasedNode `json:"nodes"`
}

type erasedNode struct {
	Node      string `json:"node"`
	Address   string `json:"address"`
	Confirmed bool   `json:"confirmed"`
	Error     string `json:"error,omitempty"`
}

// addBatch merges the result of erasing one batch of holds into o. A node is marked Confirmed only if it has confirmed
// the erasure of every batch.
func (o *erasedOutput) addBatch(erasure person.Erasure) {
	for i, m := range erasure.Members {
		if i == len(o.Nodes) {
			o.Nodes = append(o.Nodes, erasedNode{Node: m.Name, Address: m.Address, Confirmed: true})
		}
		if m.Err != nil {
			o.Nodes[i].Confirmed = false
			o.Nodes[i].Error = m.Err.Error()
		}
	}
}

func (o erasedOutput) Table(w io.Writer) {
	console.Row(w, "event", o.Event)
	console.Row(w, "holds", o.Holds)
	if o.Consents > 0 {
		console.Row(w, "consents to marketing", o.Consents)
	}
	console.Row(w, "complete", console.YesNo(o.Complete))
	for _, m := range o.Nodes {
		console.Row(w, "node "+m.Node, m.Address, erasureStatus(m.Confirmed, m.Error))
	}
}

func erasureStatus(confirmed bool, why string) string {
	if confirmed {
		return "has destroyed its keys"
	}
	return "has not confirmed: " + why
}

func (a *app) personStatus() *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show how many keys to personal data each node has",
		Long: `Show how many keys to personal data each node has, and whether all nodes have the same. Nodes synchronize within seconds;
a node that still differs after that is not reachable for the others. Exit code 3: they differ.`,
		Args: cobra.NoArgs,
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, _ []string) error {
			all, err := admin.Of(c).PersonsSummaries(cmd.Context())
			if err != nil {
				return err
			}
			out := personKeysOutput{Agree: true, Nodes: []personKeysNode{}}
			for _, m := range all {
				one := personKeysNode{
					Node:    m.Name,
					Address: m.Address,
					Keys:    m.Keys,
					Erased:  m.Erased,
					Digest:  fmt.Sprintf("%x", m.Digest[:8]),
				}
				if m.Err != nil {
					one.Error = m.Err.Error()
					one.Digest = ""
				}
				out.Nodes = append(out.Nodes, one)
				out.Agree = out.Agree && m.Err == nil && m.Digest == all[0].Digest
			}
			return a.PrintCheck(out, out.Agree, "the nodes do not have the same keys")
		}),
	}
}

type personKeysOutput struct {
	Agree bool             `json:"agree"`
	Nodes []personKeysNode `json:"nodes"`
}

type personKeysNode struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	Keys    int    `json:"keys"`
	Erased  int    `json:"erased"`
	Digest  string `json:"digest,omitempty"`
	Error   string `json:"error,omitempty"`
}

func (o personKeysOutput) Table(w io.Writer) {
	console.Row(w, "NODE", "ADDRESS", "KEYS", "ERASED", "DIGEST")
	for _, m := range o.Nodes {
		if m.Error != "" {
			console.Row(w, m.Node, m.Address, "", "", m.Error)
			continue
		}
		console.Row(w, m.Node, m.Address, m.Keys, m.Erased, m.Digest)
	}
	console.Row(w, "agree", console.YesNo(o.Agree))
}
