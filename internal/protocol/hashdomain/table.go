package hashdomain

// This file has every domain. Give a new use a new row. After a release, never change a name or the parts of its hash:
// shards, browsers, mailboxes and organizers' servers keep the results.

// Buyers. The first half of each of these is a holdfast.BuyerID.
var (
	Customer      = define("customer")       // an id in an organizer's own system, which is no secret
	ClientSecret  = define("client secret")  // the secret that a client of the buyers' API has chosen
	BrowserSecret = define("browser secret") // the secret in a visitor's cookie, for one show
	AccountInShow = define("account in show")
	UnnamedBuyer  = define("unnamed buyer")  // of a hold that an organizer makes without naming a buyer
	StaffHold     = define("staff hold")     // stands for the buyer in the idempotency key of a hold at the box office
	RequestMarker = define("request marker") // the same, in the command that remembers an organizer's request
	ChallengeSalt = define("challenge salt") // stands for the visitor in a challenge that is not tied to one
)

// People, and what they know.
var (
	Account        = define("account") // of a signed-in visitor, on the whole site
	Trait          = define("trait")
	PublicRevision = define("public revision")
	EmailHash      = define("email hash")    // finds an address's orders with one organization
	EmailLimit     = define("email limit")   // counts the emails to an address
	WishExchange   = define("wish exchange") // the id of the exchange that gives a renewed order a better place
	ImportedText   = define("imported text") // a name or an address in another seller's file
	InvitedAddress = define("mail address")
	AccessCode     = define("access code")
	PromoCode      = define("promotion")
	APIKey         = define("api key")
	JoinToken      = define("join token")
)

// Idempotency keys, and the ids that follow from them.
var (
	CommandIdempotency   = define("command idempotency")
	OperationIdempotency = define("operation idempotency")
	DateIdempotency      = define("date idempotency") // of a wish that is tried on several dates
	CreditOrderID        = define("credit order id")
	ScanID               = define("scan id")
	RehearsalID          = define("rehearsal id")
)

// Other ids, and fingerprints.
var (
	ClusterID          = define("cluster id")
	MasterKeyID        = define("master key id")
	BackupRecipient    = define("backup recipient")
	EmailMessageID     = define("email message id")
	WebhookMessageID   = define("webhook message id")
	WalletObjectID     = define("wallet object id")
	SeatingPlanVersion = define("seating plan version")
	FormAnchor         = define("form anchor")
	SubmittedForm      = define("submitted form")
	ReviewedChange     = define("reviewed change")
	OperationContents  = define("operation contents")
	TicketSet          = define("ticket set")
	BankEntry          = define("bank entry")
	BankReference      = define("bank reference")
)

// Keys of tables in a process's memory.
var (
	ChallengedAction  = define("challenged action")
	SentLink          = define("sent link")
	WorkingAPIKey     = define("working api key")
	VerifiedUserToken = define("verified user token")
)

// Buyers' tokens, cookies, links and codes.
var (
	QueueToken         = define("queue token")
	WorkPuzzle         = define("work puzzle")
	WaitToken          = define("wait token")
	ShopCSRF           = define("shop csrf")
	AccountCookie      = define("account cookie")
	NoticeCookie       = define("notice cookie")
	CorrectionCookie   = define("correction cookie") // this browser has corrected an order's address
	SignInCookie       = define("sign-in cookie")    // a sign-in at the OIDC provider is under way
	NewTabPass         = define("new tab pass")
	TabCookie          = define("tab cookie")
	SignInLink         = define("sign-in link")
	SignInSubject      = define("sign-in subject") // what a VerificationCode for a sign-in is about
	TicketsSubject     = define("tickets subject") // what one for changing tickets is about
	VerificationCode   = define("verification code")
	VerifiedCookie     = define("verified cookie") // a browser has typed the code for some tickets
	CodePurpose        = define("code purpose")    // what the limit on wrong codes counts
	OrderLink          = define("order link")
	TemporaryOrderLink = define("temporary order link")
	HolderLink         = define("holder link")
	OfferLink          = define("offer link")
	PaymentLink        = define("payment link")
	RenewalLink        = define("renewal link")
	SubscribeLink      = define("subscribe link")
	UnsubscribeLink    = define("unsubscribe link")
	LeaveListLink      = define("leave list link")
	BounceToken        = define("bounce token")
)

// Tokens of staff and of frontends.
var (
	StaffSession     = define("staff session")
	StaffCode        = define("staff code")
	StaffLink        = define("staff link")
	StaffDevice      = define("staff device")
	StaffInvitation  = define("staff invitation")
	StaffOrderLink   = define("staff order link")
	ReadOnlyLink     = define("read-only link")
	DashboardCSRF    = define("dashboard csrf")
	DashboardNotice  = define("dashboard notice")
	KeptUpload       = define("kept upload") // a converted file in a hidden input
	ForwardedRequest = define("forwarded request")
)

// Secrets that follow from a key, or from a number in a simulation.
var (
	ShowAccountSecret  = define("show account secret") // for Account, AccountInShow and Trait
	TicketSigningSeed  = define("ticket signing seed")
	VoucherKey         = define("voucher key")
	VoucherCode        = define("voucher code")
	BallotSecret       = define("ballot secret") // the randomness of a ballot without a beacon
	TestProviderSecret = define("test provider secret")
	SimulatedEntrant   = define("simulated entrant")
)

// Keys that are derived from a master key.
var (
	WrappingKey  = defineKey("wrapping key") // encrypts data keys and organizations' secrets
	EmailHashKey = defineKey("email hash key")
	AccountKey   = defineKey("account key")
)

// Keys that are derived from the frontends' cluster secret.
var (
	FallbackAccountKey = defineKey("fallback account key") // replaces ShowAccountSecret without master keys
	QueueTokenKey      = defineKey("queue token key")
	CookieKey          = defineKey("cookie key")
	ChallengeKey       = defineKey("challenge key")
	EmailLimitKey      = defineKey("email limit key")
	OrderLinkKey       = defineKey("order link key")
	TicketCodeKey      = defineKey("ticket code key")
	EncryptionKey      = defineKey("encryption key") // encrypts email addresses in links and cookies
	ForwardingKey      = defineKey("forwarding key")
	EmailLinkKey       = defineKey("email link key")
	BounceKey          = defineKey("bounce key")
	BallotKey          = defineKey("ballot key")
)
