package organizer

// The command line makes the command Row.Command from the row and its request:
//
//   - A field has the name of its JSON key or parameter, with dashes for underscores. If Row.Args has that name in capitals,
//     the field is an argument, and otherwise a flag.
//   - ORGANIZATION in Row.Args is the organization that the call is for. Without it, an operation that has no event gets
//     the flag --organization.
//   - The tag cli gives a field another name, or with "-" keeps it from the command line. Options may follow after commas:
//     required, signed for an amount that may be negative, and commas for a list that is given as a,b,c instead of by repeating the flag.
//   - The tag help describes a flag. It also describes the field in the API's reference, unless that has a comment. The tag
//     default is the flag's value if it is not given.
//   - A name that ends in _minor loses that ending, and is an amount in the event's currency, such as 12.50. A []byte is
//     the content of the file that the flag names. A pointer stays nil unless its flag is given.
//   - The header Idempotency-Key is the flag --key, and the parameter format is --output.

// Secrets is a set of the secrets that frontends have, and nodes do not.
type Secrets uint8

// The secrets that the handler of an operation may need.
const (
	MasterKeys Secrets = 1 << iota // for buyers' names and addresses, and the secrets of webhooks
	Secret                         // for ticket codes, and the links to orders
)
