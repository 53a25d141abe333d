package holdfast_test

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// pinnedOutcomes lists the number and name of every outcome, in the order of Outcomes. Stored data, metrics and API
// clients depend on these values, so lines may be added but never changed.
const pinnedOutcomes = `
1 ok
2 command_expired
3 command_id_in_future
4 command_reused
5 dedup_table_full
170 upgrade_pending
10 event_unknown
11 event_not_open
12 event_paused
13 event_closed
14 event_changed
15 event_conflict
17 event_invalid
18 confirmation_required
16 events_full
130 keys_full
139 not_an_owner
171 profile_changed
177 bank_record_changed
172 invitation_unknown
173 webhook_unknown
176 venue_unknown
231 plan_changed
175 name_taken
134 customer_changed
135 customers_full
174 organization_full
131 users_full
133 images_full
132 codes_full
180 event_migrated
181 event_not_migratable
182 event_offloaded
183 event_not_finished
210 renewal_not_open
211 right_not_open
212 right_in_payment
86 ballot_only
87 ballot_not_open
70 queue_not_open
71 queue_ended
72 queue_conflict
73 queue_not_drawn
75 queue_full
76 beacon_pending
77 beacon_invalid
78 queue_proof_invalid
79 queue_entry_used
80 turn_pending
37 turn_deferred
81 turn_missed
74 queue_paused
82 sessions_full
83 session_required
110 code_required
111 code_invalid
112 code_used_up
20 selection_invalid
21 hold_too_large
22 hold_unknown
23 hold_expired
24 hold_released
25 hold_not_yours
26 hold_in_payment
27 hold_already_sold
240 hold_has_payment_link
244 hold_awaits_transfer
219 hold_in_basket
220 basket_mismatch
221 basket_full
222 turn_buys_one_date
223 not_for_basket
243 bank_transfer_unavailable
28 hold_not_extendable
30 buyer_has_hold
31 buyer_cooling_down
32 buyer_over_limit
88 ballot_full
89 seating_plan_sealed
195 search_deferred
84 waitlist_not_needed
85 waitlist_full
194 search_too_long
40 seat_restricted
41 seat_sold
42 seat_in_payment
43 seat_held
44 not_enough
45 sold_out
193 wish_unmet
235 box_is_whole
46 seat_orphaned
140 add_on_unavailable
48 wheelchair_limit
49 companion_alone
47 price_type_limit
29 tier_limit
125 price_out_of_range
39 network_at_limit
126 donation_not_allowed
127 no_donation_to_refund
50 attempt_stale
51 amount_mismatch
52 payment_reused
53 payment_required
90 payments_paused
91 attempt_over
92 attempts_exhausted
93 amount_too_small
114 voucher_not_accepted
115 voucher_limit
116 voucher_unusable
94 promo_unknown
95 promo_used_up
96 payment_account_mismatch
97 payment_unknown
98 payment_in_use
99 invoice_refused
35 buyer_banned
36 mailbox_has_entry
33 mailbox_over_limit
34 card_over_limit
245 mailbox_has_transfer
38 decisions_full
100 order_unknown
218 invoice_not_open
154 payment_fixed
153 refund_unknown
101 order_not_paid
102 order_disputed
113 disputes_full
103 seat_not_in_order
104 effect_unknown
105 restore_epoch_stale
106 order_without_email
155 account_disconnected
107 refund_pending
117 credit_unavailable
108 refund_too_large
109 ledger_full
156 refund_owed
144 addressees_full
250 notes_full
251 note_unknown
246 metadata_full
252 buyer_still_needed
242 no_fees_to_refund
120 voucher_refund_is_whole
121 voucher_reserved
122 voucher_shop_stays_open
241 payment_link_limit
150 return_not_allowed
190 scan_unknown
191 scan_id_reused
192 scans_full
201 transfer_ended
202 ticket_changed
203 transfer_not_allowed
204 ticket_not_valid
205 ticket_used
206 transfer_pending
207 transfer_limit
164 game_not_covered
165 season_ticket_unpaid
208 return_too_early
209 return_unsellable
151 change_not_allowed
152 reseat_changes_days
60 seat_taken
`

func TestOutcomesKeepTheirNumbersNamesAndOrder(t *testing.T) {
	var got strings.Builder
	got.WriteString("\n")
	for _, o := range holdfast.Outcomes() {
		fmt.Fprintf(&got, "%d %s\n", uint8(o), o.String()) // %s alone would call Error, not String
	}
	if got.String() != pinnedOutcomes {
		t.Errorf("the outcomes changed:%swant:%s", got.String(), pinnedOutcomes)
	}
}

// Every Outcome constant declared in outcome.go must be listed in Outcomes, and must have a name and an error message.
func TestEveryOutcomeIsListedAndNamed(t *testing.T) {
	constants := typedConstants(t, "outcome.go", "Outcome")
	if n := len(holdfast.Outcomes()); len(constants) != n {
		t.Errorf("%d constants, %d listed in Outcomes: %v", len(constants), n, constants)
	}
	seen := map[string]holdfast.Outcome{}
	for _, o := range holdfast.Outcomes() {
		for _, text := range []string{o.String(), o.Error()} {
			if other, twice := seen[text]; twice {
				t.Errorf("%q is the sentence of both %d and %d", text, o, other)
			}
			seen[text] = o
			if text == "" || strings.HasPrefix(text, "outcome_") || strings.HasPrefix(text, "unknown outcome") {
				t.Errorf("outcome %d has no text: %q", uint8(o), text)
			}
		}
	}
}

func TestUnknownOutcomesHaveText(t *testing.T) {
	newer := holdfast.Outcome(200)
	if newer.String() != "outcome_200" || !strings.Contains(newer.Error(), "newer than this program") {
		t.Errorf("%s: %s; want newer = %q, newer to contain %q",
			newer.String(), newer.Error(), "outcome_200", "newer than this program")
	}
	if !newer.Remembered() {
		t.Error("Remembered is false only for refusals of the id itself")
	}
}

func TestRemembered(t *testing.T) {
	var not []string
	for _, o := range holdfast.Outcomes() {
		if !o.Remembered() {
			not = append(not, o.String())
		}
	}
	const want = "command_expired command_id_in_future command_reused dedup_table_full event_offloaded search_deferred"
	if got := strings.Join(not, " "); got != want {
		t.Errorf("not remembered: %s, want %q", got, want)
	}
}

func TestOutcomeIsAnError(t *testing.T) {
	err := fmt.Errorf("row A: %w", holdfast.SeatSold)
	if !errors.Is(err, holdfast.SeatSold) || errors.Is(err, holdfast.SeatHeld) {
		t.Errorf("errors.Is does not find a wrapped refusal: got err = %v, err = %v; want err = %v, err not %v",
			err, err, holdfast.SeatSold, holdfast.SeatHeld)
	}
	var o holdfast.Outcome
	if !errors.As(err, &o) || o != holdfast.SeatSold {
		t.Errorf("errors.As returned %v", o)
	}
}

// typedConstants returns the names of the constants that a file declares with an explicit type.
func typedConstants(t *testing.T, file, typ string) (names []string) {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(f, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok {
			return true
		}
		if id, ok := spec.Type.(*ast.Ident); ok && id.Name == typ {
			for _, name := range spec.Names {
				names = append(names, name.Name)
			}
		}
		return true
	})
	return names
}
