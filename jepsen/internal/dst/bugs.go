package dst

// Bug is a deliberate defect that can be injected into the simulation, to verify that the checks detect it.
type Bug uint8

const (
	NoBug                    Bug = iota
	RetryWithNewID               // a frontend repeats a command with an unknown outcome under a new id
	UnknownReportedAsNotDone     // a client reports an unknown outcome as "not attempted"
	AnswerBeforeCommit           // a leader answers before the entry is committed
	WallClock                    // the hold clock is advanced by wall-clock time
	LeaderCountsEarlierTime      // a new leader also advances the hold clock by the time since its previous leadership
	StepCountsInLaterTerm        // an entry committed in a later term than its own still advances the hold clock
	StaleSnapshot                // a member is restored from an older snapshot
	VoidSkipped                  // the cancellation of a payment is acknowledged but not carried out
	RefundRepeated               // every retry of a refund is a new refund at the provider
	EarlyCapture                 // a payment is captured as soon as it is authorised
	WebhookAcknowledgedEarly     // a webhook is acknowledged before it is processed
	lastBug                  = WebhookAcknowledgedEarly
)

var bugNames = [...]string{"nothing", "retry under a new id", "unknown outcome reported as not attempted", "answer before the commit",
	"hold clock on the wall clock", "leader counts time before its leadership", "clock step counts in a later term", "restore from an older snapshot",
	"skipped cancellation", "refund repeated as a new one", "capture before the sale",
	"webhook acknowledged before it is processed"}

func (p Bug) String() string { return bugNames[p] }
