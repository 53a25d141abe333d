// Package customer reads and changes the one record that an organization has of each person: whether they have confirmed their
// email address, their consent to marketing with its proof, and whether emails to them have bounced or were reported as spam.
// It does not matter whether they have bought a ticket, hold one, or neither. The directory stores the records.
//
// A record is found by the organization and the keyed hash of the address:
//
//	customers := customer.Store{Client: c, Vault: vault}
//	address := vault.EmailHash(name, mail)
//
//	record, err := customers.Read(ctx, name, address) // empty if nothing is known
//	record.IsSubscribed()
//
//	err = customers.Confirm(ctx, name, address) // they have typed an emailed code, or opened an emailed link
//	err = customers.Subscribe(ctx, name, customer.OptIn{Person: p, Wording: label})
//	err = customers.Withdraw(ctx, name, address)
//	isComplete, err := customers.ForStaff(author).Erase(ctx, name, address)
//
// The client needs the role of a payment frontend or an operator. An edge frontend forwards such requests.
//
// Each call waits for the directory's leader, so holds and payments make none. All are safe to repeat. A change is refused with
// holdfast.UpgradePending until an upgrade from v0.1.0 is finalized, and with holdfast.CustomersFull at the limits, which are
// organization.CustomersMax and directory.AllCustomersBytesMax. Neither should fail a sign-in.
//
// # Consent
//
// A box that is ticked at a checkout is stored with the purchase (person.Consent), and does not count, because anyone can type any
// address. It reaches the record when the owner confirms it (Store.Subscribe), or if they were signed in (Store.Adopt).
// Store.Convert copies the consents of v0.1.0, once.
//
// Only a record with a consent has an address and a name. They are encrypted with one key for the record's whole life, so Store.Erase
// also makes the older copies in logs and backups unreadable.
package customer
