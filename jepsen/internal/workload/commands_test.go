package workload

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/command"
)

// sentBy lists, for each workload, commands that it makes the cluster execute while faults are injected. Frontends,
// payment workers and leaders send some of them on its behalf.
var sentBy = map[string]string{
	"seats":         "assign_event hold release begin_payment sell",
	"swaps":         "swap extend",
	"organizer":     "put_event set_sale block put_user",
	"queue":         "open_queue join_batch draw start_session advance_queue leave_queue",
	"checkout":      "put_key set_price_types cancel_payment attach_payment fail_payment ack_effect report_unmatched_payment",
	"personal-data": "put_person erase_person",
	"box-office":    "set_queue join_waitlist leave_waitlist refund dispute retry_effect mail_order",
}

// notSent lists the commands that no workload sends, with the reason and the packages that test them instead.
var notSent = map[string]string{
	"hash_state":                               "the harness itself sends it after every round",
	"set_restore_epoch":                        "no workload restores a backup; internal/backup",
	"report_refunds mark_refunded":             "the bank returns no refunds; internal/frontend/settlement",
	"add_shard move_event reassign_event":      "the workloads use one shard; fsm, client, internal/backup",
	"publish_event delete_event allocate":      "the events are open from the start, and keep their allocations; fsm, client",
	"postpone_event change_venue cancel_event": "the events have no date or venue, and the checkers expect a sale; fsm, client",
	"put_codes put_picture":                    "the events have no access codes and no picture; fsm, node",
	"reseat_order return_order claim_offer":    "the checkers expect that holds keep buyers and orders keep seats; fsm",
}

func TestEveryCommandIsSentOrHasAReason(t *testing.T) {
	listed := map[string]int{}
	for workload, commands := range sentBy {
		if !slices.ContainsFunc(All(), func(w Workload) bool { return w.Name == workload }) {
			t.Errorf("there is no workload %s", workload)
		}
		for name := range strings.FieldsSeq(commands) {
			listed[name]++
		}
	}
	for commands := range notSent {
		for name := range strings.FieldsSeq(commands) {
			listed[name]++
		}
	}
	for _, kind := range command.Kinds() {
		if n := listed[kind.String()]; n != 1 {
			t.Errorf(
				"%s is listed %d times: let a workload send it and add it to sentBy, or say why not in notSent",
				kind,
				n,
			)
		}
		delete(listed, kind.String())
	}
	for name := range listed {
		t.Errorf("there is no command %s", name)
	}
}
