package webhook

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/yamlfile"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// Config lists the organizers' webhook endpoints. ReadConfig reads it from a file.
type Config struct {
	Endpoints []Endpoint    `yaml:"endpoints"`
	Timeout   time.Duration `yaml:"timeout"` // for one notification; default 10 s
	// AllowPrivate lets the webhooks that owners add use plain HTTP and private addresses. Set it only if every owner may
	// reach the frontends' network.
	AllowPrivate bool `yaml:"allow_private"`
}

// Endpoint is an organizer's webhook receiver. An event's notifications go to the first endpoint of its organization
// that names it in Events. If none does, they go to the organization's first endpoint whose Events is empty.
type Endpoint struct {
	URL string `yaml:"url"`
	// Organization owns the endpoint. If it is empty, the endpoint gets only events that have no organization.
	Organization string   `yaml:"organization"`
	Events       []string `yaml:"events"` // event names; empty means all that no other endpoint lists
	Topics       []string `yaml:"topics"` // reasons to notify, such as paid or refunded; empty means all
	// SecretFiles names the files that hold the signing secrets. Each contains "whsec_" followed by 24 to 64
	// base64-encoded bytes. Notifications are signed with every secret. To rotate a secret, add the new one here,
	// update the receiver, and then remove the old one.
	SecretFiles []string `yaml:"secret_files"`
	// IncludePersonalData adds the buyer's name, address and answers to the checkout questions to each webhook, unless
	// that data has been erased.
	IncludePersonalData bool `yaml:"personal"`
	// AllowPrivate permits a URL that uses plain HTTP or points to a private or loopback address.
	AllowPrivate bool `yaml:"allow_private"`
}

// Size limits for the webhook configuration.
const (
	configBytesMax = 256 << 10
	endpointsMax   = 1024
	urlBytesMax    = 2048
	secretsMax     = 3
)

// ReadConfig reads a YAML file with the fields of Config. Unknown fields are errors.
func ReadConfig(path string) (c Config, err error) {
	if err := yamlfile.Read(path, configBytesMax, &c); err != nil {
		return Config{}, &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "read notify config",
			Field:   "notify-config",
			Message: path,
			Err:     err,
		}
	}
	return c, nil
}

// An endpoint is an Endpoint that has been validated, together with its loaded signing secrets.
type endpoint struct {
	Endpoint
	topics  []holdfast.NotificationReason
	secrets [][]byte
	setting string // names it in the log, because its URL may have a token
}

var topics = []holdfast.NotificationReason{
	holdfast.NotificationPaid,
	holdfast.NotificationRefunded,
	holdfast.NotificationUnpaid,
	holdfast.NotificationCancelled,
	holdfast.NotificationDisputed,
	holdfast.NotificationReseated,
	holdfast.NotificationExchanged,
	holdfast.NotificationEventCancelled,
	holdfast.NotificationPostponed,
	holdfast.NotificationVenueChanged,
	holdfast.NotificationEventChanged,
	holdfast.NotificationTransferred,
	holdfast.NotificationRecalled,
	holdfast.NotificationReturned,
	holdfast.NotificationReturnWithdrawn,
	holdfast.NotificationInvoiced,
	holdfast.NotificationCaptured,
	holdfast.NotificationInvoicePartPaid,
	holdfast.NotificationInvoicePaid,
	holdfast.NotificationPaymentCorrected,
	holdfast.NotificationAddOnsBought,
	holdfast.NotificationGameCancelled,
	holdfast.NotificationGameDetached,
	holdfast.NotificationRefundGranted,
	holdfast.NotificationRefundFailed,
	holdfast.NotificationRefundRetried,
	holdfast.NotificationInquiry,
	holdfast.NotificationDisputeWon,
	holdfast.NotificationDisputeLost,
	holdfast.NotificationDetailsChanged,
	holdfast.NotificationAddressChanged,
	holdfast.NotificationErased,
	holdfast.NotificationTransferStarted,
	holdfast.NotificationTransferCancelled,
	holdfast.NotificationBanned,
	holdfast.NotificationBanLifted,
	holdfast.NotificationMetadataChanged,
}

// loadEndpoints validates the configured webhook endpoints and reads their secrets.
func (c Config) loadEndpoints() (all []endpoint, err error) {
	if len(c.Endpoints) > endpointsMax {
		return nil, invalidEndpoint(0, "endpoints", "%d endpoints, at most %d are allowed",
			len(c.Endpoints), endpointsMax)
	}
	for i, given := range c.Endpoints {
		e := endpoint{Endpoint: given}
		u, err := url.Parse(given.URL)
		switch {
		case err != nil || u.Host == "" || u.User != nil || u.Fragment != "" || len(given.URL) > urlBytesMax:
			return nil, invalidEndpoint(i, "url", "must be a URL like https://shop.example.org/hooks")
		case u.Scheme != "https" && (u.Scheme != "http" || !given.AllowPrivate):
			return nil, invalidEndpoint(i, "url", "must start with https, or allow_private must be set")
		case len(given.SecretFiles) == 0 || len(given.SecretFiles) > secretsMax:
			return nil, invalidEndpoint(i, "secret_files", "must have 1 to %d entries", secretsMax)
		}
		for _, name := range given.Topics {
			at := slices.IndexFunc(topics, func(t holdfast.NotificationReason) bool { return t.String() == name })
			if at < 0 {
				return nil, invalidEndpoint(i, "topics", "unknown topic %q", name)
			}
			e.topics = append(e.topics, topics[at])
		}
		for _, file := range given.SecretFiles {
			secret, err := readSecret(file)
			if err != nil {
				return nil, &holdfast.Error{
					Kind:    holdfast.Invalid,
					Op:      "notify config",
					Field:   fmt.Sprintf("endpoints[%d].secret_files", i),
					Message: file,
					Err:     err,
				}
			}
			e.secrets = append(e.secrets, secret)
		}
		all = append(all, e)
	}
	return all, nil
}

func invalidEndpoint(i int, field, format string, args ...any) error {
	return &holdfast.Error{
		Kind:    holdfast.Invalid,
		Op:      "notify config",
		Field:   fmt.Sprintf("endpoints[%d].%s", i, field),
		Message: fmt.Sprintf(format, args...),
	}
}

// secretPrefix is the prefix that the Standard Webhooks specification defines for signing secrets.
const secretPrefix = "whsec_"

func readSecret(file string) ([]byte, error) {
	if file == "" {
		return nil, errors.New("no file name")
	}
	text, err := payment.ReadSecret(file, "")
	if err != nil {
		return nil, err
	}
	encoded, ok := strings.CutPrefix(text.Reveal(), secretPrefix)
	secret, err := base64.StdEncoding.DecodeString(encoded)
	if !ok || err != nil || len(secret) < 24 || len(secret) > 64 {
		return nil, errors.New(
			"the file must contain whsec_ and 24 to 64 bytes in base64; create one with: echo whsec_$(openssl rand -base64 32)")
	}
	return secret, nil
}

// findEndpoint returns the webhook endpoint for an event. The second result is false if the event has no endpoint, or
// if its endpoint does not subscribe to the topic.
func findEndpoint(all []endpoint, event *eventspec.Spec, topic holdfast.NotificationReason) (e endpoint, ok bool) {
	at := slices.IndexFunc(all, func(e endpoint) bool {
		return e.Organization == event.Organization && slices.Contains(e.Events, event.Name)
	})
	if at < 0 {
		at = slices.IndexFunc(all, func(e endpoint) bool {
			return e.Organization == event.Organization && len(e.Events) == 0
		})
	}
	if at < 0 || len(all[at].topics) > 0 && !slices.Contains(all[at].topics, topic) {
		return endpoint{}, false
	}
	return all[at], true
}
