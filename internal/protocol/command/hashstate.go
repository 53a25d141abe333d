package command

// HashState makes every replica hash its state at the same log entry, so that the replicas can be compared.
type HashState struct {
	Header `cbor:"-"`
}
