package person

import (
	"context"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// A KeyStore stores, in encrypted form, the keys that encrypt buyers' personal data. Store implements it.
type KeyStore interface {
	PutPersonKey(ctx context.Context, k holdfast.PersonKey) error
	PersonKey(
		ctx context.Context, hold holdfast.HoldID, salt [holdfast.PersonSaltBytes]byte,
	) (holdfast.PersonKey, error)
}

// A Vault encrypts and decrypts personal data. It keeps no key of that data beyond one request, so erasing a key makes the data
// unreadable at once. It is safe for concurrent use.
type Vault struct {
	masterKeys *MasterKeys
	keys       KeyStore
}

// NewVault returns a vault that encrypts data keys with masterKeys and stores them in keys.
func NewVault(masterKeys *MasterKeys, keys KeyStore) *Vault {
	return &Vault{masterKeys: masterKeys, keys: keys}
}

// An encrypted Person has this layout, with sizes in bytes: version [1] | salt [8] | nonce [12] | ciphertext and tag.
// The authentication tag also covers the event and hold ids, so decryption fails if the data is copied to another hold.
const (
	blobVersion   = 1
	nonceBytes    = 12
	authTagBytes  = 16
	blobHeadBytes = 1 + holdfast.PersonSaltBytes + nonceBytes
	dataKeyBytes  = 32
)

// Compile-time checks that the largest encrypted Person fits in PersonBytesMax, and an encrypted data key in
// PersonWrappedBytes. Otherwise the difference is negative, and its conversion to uint does not compile.
const (
	_ = uint(holdfast.PersonBytesMax - (blobHeadBytes + plaintextBytesMax + authTagBytes))
	_ = uint(holdfast.PersonWrappedBytes - (4 + nonceBytes + dataKeyBytes + authTagBytes))
)

// Encrypt encrypts a buyer's personal data with a new data key, and stores that key on a quorum of the nodes. It
// returns the ciphertext for the shard's log. The key is stored first, since a ciphertext in the log would be
// unreadable without it. For the buyer of an order, event and hold must be those of BuyerOf.
func (v *Vault) Encrypt(
	ctx context.Context, event holdfast.EventID, hold holdfast.HoldID, p Person,
) (blob []byte, err error) {
	if p, err = cleanBuyer(p); err != nil {
		return nil, err
	}
	stored, err := v.NewKey(ctx, Record{event, hold})
	if err != nil {
		return nil, err
	}
	return v.EncryptWith(stored, p)
}

// EncryptWith is Encrypt with a key that NewKey has stored. Use each key for one person only.
func (v *Vault) EncryptWith(stored holdfast.PersonKey, p Person) (blob []byte, err error) {
	if p, err = cleanBuyer(p); err != nil {
		return nil, err
	}
	return v.seal(purposePerson, stored, p.pack())
}

func cleanBuyer(p Person) (Person, error) {
	if p.Email.IsZero() && p != (Person{}) { // a box office customer need not give an email address
		return cleanWithoutEmail(p)
	}
	return Clean(p)
}

// What a ciphertext contains: see associatedData.
const (
	purposePerson = "holdfast person v1"
	purposeNote   = "holdfast note v1"
)

// NewKey creates a data key, and stores it on a quorum of the nodes. A record can have only a few.
func (v *Vault) NewKey(ctx context.Context, r Record) (holdfast.PersonKey, error) {
	key := make([]byte, dataKeyBytes)
	rand.Read(key)
	defer clear(key)
	stored := holdfast.PersonKey{Event: r.Event, Hold: r.Hold}
	rand.Read(stored.Salt[:])
	v.masterKeys.wrap(&stored, key)
	return stored, v.keys.PutPersonKey(ctx, stored)
}

func (v *Vault) cipherOf(stored *holdfast.PersonKey) (cipher.AEAD, error) {
	key, err := v.masterKeys.unwrap(stored)
	if err != nil {
		return nil, unreadable(stored.Hold, err.Error())
	}
	defer clear(key)
	return newGCM(key)
}

// seal encrypts with a stored key.
func (v *Vault) seal(purpose string, stored holdfast.PersonKey, plain []byte) ([]byte, error) {
	aead, err := v.cipherOf(&stored)
	if err != nil {
		return nil, err
	}
	blob := make([]byte, blobHeadBytes, blobHeadBytes+len(plain)+authTagBytes)
	blob[0] = blobVersion
	copy(blob[1:], stored.Salt[:])
	nonce := blob[blobHeadBytes-nonceBytes:]
	rand.Read(nonce)
	return aead.Seal(blob, nonce, plain, associatedData(purpose, &stored)), nil
}

// unseal reverses seal.
func (v *Vault) unseal(purpose string, event holdfast.EventID, stored holdfast.PersonKey, blob []byte) ([]byte, error) {
	if _, err := keyRefOf(stored.Hold, blob); err != nil {
		return nil, err
	}
	if stored.Event != event {
		return nil, unreadable(stored.Hold, "the data key belongs to another event")
	}
	aead, err := v.cipherOf(&stored)
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, blob[blobHeadBytes-nonceBytes:blobHeadBytes], blob[blobHeadBytes:], associatedData(purpose, &stored))
	if err != nil {
		return nil, unreadable(stored.Hold, "the ciphertext was modified, or belongs to another hold")
	}
	return plain, nil
}

// Decrypt decrypts a buyer's personal data. The error wraps holdfast.ErrErased if that data was erased.
func (v *Vault) Decrypt(
	ctx context.Context, event holdfast.EventID, hold holdfast.HoldID, blob []byte,
) (Person, error) {
	stored, err := v.KeyOf(ctx, hold, blob)
	if err != nil {
		return Person{}, err
	}
	return v.open(event, stored, blob)
}

// KeyOf returns the key that has encrypted blob. Its errors are those of Store.PersonKey.
func (v *Vault) KeyOf(ctx context.Context, hold holdfast.HoldID, blob []byte) (holdfast.PersonKey, error) {
	wanted, err := keyRefOf(hold, blob)
	if err != nil {
		return wanted, err
	}
	return v.keys.PersonKey(ctx, hold, wanted.Salt)
}

// DecryptPage returns the buyer of each order in the page, fetching all keys in one request. An entry is the zero
// Person if the order has no personal data, or its key was erased or lost in a restore.
func (v *Vault) DecryptPage(ctx context.Context, c *client.Client, page query.OrderPage) ([]Person, error) {
	records := make(Records, len(page.Orders))
	for i := range records {
		records[i] = BuyerOf(&page.Orders[i])
	}
	return v.DecryptAll(ctx, c, records, page.Persons)
}

// DecryptHolders is like DecryptPage, for the friends who hold tickets of the page's orders.
func (v *Vault) DecryptHolders(ctx context.Context, c *client.Client,
	page query.OrderPage) (map[holdfast.TransferID]Person, error) {
	if len(page.Holders) == 0 {
		return nil, nil
	}
	var records Records
	var blobs [][]byte
	for _, h := range page.Holders {
		records.Add(page.Orders[0].Event.ID, h.Transfer.Hold())
		blobs = append(blobs, h.Person)
	}
	persons, err := v.DecryptAll(ctx, c, records, blobs)
	holders := make(map[holdfast.TransferID]Person, len(persons))
	for i, p := range persons {
		holders[page.Holders[i].Transfer] = p
	}
	return holders, err
}

// LookupHolders is like Lookup, for the friends who hold tickets of an order.
func (v *Vault) LookupHolders(ctx context.Context, from CiphertextReader, event holdfast.EventRef,
	order *holdfast.Order) (holders map[holdfast.TransferID]Person, err error) {
	persons := make([]Person, len(order.Tickets))
	transferred := slices.DeleteFunc(slices.Clone(order.Tickets), func(t holdfast.Ticket) bool { return t.Holder.IsZero() })
	err = parallel.Each(len(transferred), func(i int) (err error) {
		persons[i], _, err = v.Lookup(ctx, from, event, transferred[i].Holder.Hold())
		return err
	})
	holders = map[holdfast.TransferID]Person{}
	for i, t := range transferred {
		holders[t.Holder] = persons[i]
	}
	return holders, err
}

// DecryptAllMax limits the records of one DecryptAll.
const DecryptAllMax = keysPerCall

// DecryptAll decrypts blobs[i], which belongs to records[i], for at most DecryptAllMax of them. A person is zero as in DecryptPage.
func (v *Vault) DecryptAll(ctx context.Context, c *client.Client, records Records, blobs [][]byte) ([]Person, error) {
	var keys []holdfast.PersonKey
	var places []int // for each key, the index of its blob
	for i, blob := range blobs {
		if len(blob) == 0 {
			continue
		}
		key, err := keyRefOf(records[i].Hold, blob)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
		places = append(places, i)
	}
	persons := make([]Person, len(records))
	err := StoreOf(c).FillPersonKeys(ctx, keys)
	for k, i := range places {
		if err == nil && keys[k].Event != 0 {
			persons[i], err = v.open(records[i].Event, keys[k], blobs[i])
		}
	}
	return persons, err
}

// keyRefOf returns what is needed to look up blob's encryption key: the hold id and the salt stored in blob.
func keyRefOf(hold holdfast.HoldID, blob []byte) (holdfast.PersonKey, error) {
	if len(blob) < blobHeadBytes+authTagBytes || blob[0] != blobVersion {
		return holdfast.PersonKey{}, unreadable(hold, "the data is not an encrypted person")
	}
	return holdfast.PersonKey{Hold: hold, Salt: [holdfast.PersonSaltBytes]byte(blob[1:])}, nil
}

func unreadable(hold holdfast.HoldID, message string) error {
	return &holdfast.Error{Kind: holdfast.Internal, Op: "open person", Message: hold.String() + ": " + message}
}

// open decrypts a person with the given stored key.
func (v *Vault) open(event holdfast.EventID, stored holdfast.PersonKey, blob []byte) (Person, error) {
	plain, err := v.unseal(purposePerson, event, stored, blob)
	if err != nil {
		return Person{}, err
	}
	p, err := unpack(plain)
	if err != nil {
		return Person{}, unreadable(stored.Hold, err.Error())
	}
	return p, nil
}

// CiphertextReader reads a hold's encrypted personal data from its shard. Store implements it.
type CiphertextReader interface {
	EncryptedPerson(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID) (query.EncryptedPerson, error)
}

// Lookup reads and decrypts the buyer of a hold or an order. For any order of a purchase, and for the hold of a change, that is
// the purchase's buyer. found is false if there is no personal data, or it was erased, or its key was lost in a restore.
func (v *Vault) Lookup(
	ctx context.Context, from CiphertextReader, event holdfast.EventRef, hold holdfast.HoldID,
) (p Person, found bool, err error) {
	r, stored, err := readRecord(ctx, from, event, hold)
	if err != nil {
		return Person{}, false, err
	}
	return v.decryptIfKept(ctx, r, stored.Ciphertext)
}

// LookupLinkRecipient is Lookup for the person to whom staff have sent a hold's open payment link.
func (v *Vault) LookupLinkRecipient(
	ctx context.Context, from CiphertextReader, event holdfast.EventRef, hold holdfast.HoldID,
) (p Person, found bool, err error) {
	r, stored, err := readRecord(ctx, from, event, hold)
	if err != nil {
		return Person{}, false, err
	}
	if r.Hold != hold { // the link of a change goes to the buyer of its purchase
		return v.decryptIfKept(ctx, r, stored.Ciphertext)
	}
	return v.decryptIfKept(ctx, r, stored.LinkRecipient)
}

// readRecord returns the record under which the personal data of a hold is encrypted, and what the shard has stored.
func readRecord(ctx context.Context, from CiphertextReader, event holdfast.EventRef, hold holdfast.HoldID) (Record, query.EncryptedPerson, error) {
	stored, err := from.EncryptedPerson(ctx, event, hold)
	r := Record{event.ID, hold}
	if stored.FirstEvent != 0 {
		r = Record{stored.FirstEvent, stored.FirstOrder.Hold()}
	} else if hold.IsBallotEntry() { // any date of the show can answer for it
		r.Event = hold.Event()
	}
	return r, stored, err
}

func (v *Vault) decryptIfKept(ctx context.Context, r Record, blob []byte) (p Person, found bool, err error) {
	if len(blob) == 0 {
		return Person{}, false, nil
	}
	p, err = v.Decrypt(ctx, r.Event, r.Hold, blob)
	if errors.Is(err, holdfast.ErrErased) || errors.Is(err, holdfast.NotFound) {
		return Person{}, false, nil
	}
	return p, err == nil, err
}

// ChangeEmail replaces the email address of an order's buyer. It returns the hash of the new address, to be passed to
// Client.EmailOrder. It keeps the buyer's other data, and so changes nothing if it cannot read that data.
func (v *Vault) ChangeEmail(
	ctx context.Context, c *client.Client, event holdfast.EventRef, order holdfast.OrderID, mail email.Address,
) (contact holdfast.EmailHash, err error) {
	clean, err := Clean(Person{Email: mail})
	if err != nil {
		return contact, err
	}
	if contact, err = v.emailHashIn(ctx, c, event, clean.Email); err != nil {
		return contact, err
	}
	p, _, err := v.Lookup(ctx, StoreOf(c), event, order.Hold())
	if err != nil {
		return contact, err
	}
	if p.Email != clean.Email { // it is the same in a retry
		p.PreviousEmail = p.Email
		p.Email = clean.Email
	}
	o, err := c.GetOrder(ctx, event, order)
	if err != nil {
		return contact, err
	}
	buyer := BuyerOf(&o)
	blob, err := v.Encrypt(ctx, buyer.Event, buyer.Hold, p)
	if err != nil {
		return contact, err
	}
	return contact, StoreOf(c).PutPerson(ctx, holdfast.EventRef{ID: buyer.Event, Shard: event.Shard}, buyer.Hold, blob)
}

// EmailHash returns a keyed hash of an email address, by which its orders are found in all events of an organization. The
// hash differs between organizations, so that a buyer cannot be tracked across them. It is zero for the zero address.
func (v *Vault) EmailHash(organization string, mail email.Address) (contact holdfast.EmailHash) {
	if mail.IsZero() {
		return contact
	}
	sum := hashdomain.EmailHash.MAC(v.masterKeys.current().contactKey, []byte(organization), []byte(mail.String()))
	return holdfast.EmailHash(sum[:])
}

// ImportHash returns a keyed hash of personal data in another seller's file, by which a later file is compared with it. The hashes of
// one text differ between scopes, such as the ids of tickets.
func (v *Vault) ImportHash(organization, scope, text string) hashdomain.Hash {
	return hashdomain.ImportedText.MAC(v.masterKeys.current().contactKey, []byte(organization), []byte(scope), []byte(text))
}

// AccountKey returns the key from which the ids of an event's signed-in visitors are derived. Like EmailHash it depends only on
// the first master key, so a person stays the same when the frontends' secret is replaced.
func (v *Vault) AccountKey(event holdfast.EventID) []byte {
	id := binary.LittleEndian.AppendUint32(make([]byte, 0, 4), uint32(event))
	key := hashdomain.ShowAccountSecret.MAC(v.masterKeys.current().accountKey, id)
	return key[:]
}

// associatedData returns the AEAD data that binds a ciphertext to its event, hold and salt. Do not change the purpose
// strings that callers pass: all personal data would become unreadable.
func associatedData(purpose string, k *holdfast.PersonKey) []byte {
	b := binary.LittleEndian.AppendUint32([]byte(purpose), uint32(k.Event))
	return append(append(b, k.Hold[:]...), k.Salt[:]...)
}

// wrap encrypts a data key into k.Wrapped: master key id [4] | nonce [12] | ciphertext and tag [48].
func (m *MasterKeys) wrap(k *holdfast.PersonKey, key []byte) {
	master := m.current().encryptionKey()
	out := append(k.Wrapped[:0], master.id[:]...)
	out = out[:4+nonceBytes]
	rand.Read(out[4:])
	master.aead.Seal(out, out[4:4+nonceBytes], key, associatedData("holdfast person key v1", k))
}

func (m *MasterKeys) unwrap(k *holdfast.PersonKey) ([]byte, error) {
	for _, master := range m.current().keys {
		if master.id == [4]byte(k.Wrapped[:4]) {
			key, err := master.aead.Open(nil, k.Wrapped[4:4+nonceBytes], k.Wrapped[4+nonceBytes:],
				associatedData("holdfast person key v1", k))
			if err != nil {
				return nil, errors.New("the data key was modified, or belongs to another hold")
			}
			return key, nil
		}
	}
	return nil, errors.New("the data key is encrypted with a master key that this process does not have")
}
