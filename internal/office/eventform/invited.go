package eventform

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/holdfast-db/holdfast/client/email"
)

// This file edits the email addresses that may buy in a phase. The event has only their hashes, so the form cannot show
// the list. It adds addresses, and takes them off.

const (
	inviteKey   = "invite"
	uninviteKey = "uninvite"
)

func hasInvited(_ *Form, phase object) bool { return len(phase.list("audience")) > 0 }

func countInvited(f *Form, phase object) string {
	return f.l.Text("{addresses}. For privacy, the list cannot be displayed.",
		"addresses", f.l.Plural(int64(len(phase.list("audience"))), "address", "addresses"))
}

func editPhases(f *Form, file object) {
	dropUnusedQueue(f, file)
	editBallots(f, file)
	for i, phase := range file.list("phases") {
		at := fmt.Sprintf("phases[%d]", i)
		prefix := f.written[at] + "."
		audience := f.typed[prefix+"audience"]
		if audience != attendees {
			delete(phase, "attended_before")
		}
		if audience == attendees {
			askForAddresses(file)
		}
		if audience != invited {
			continue
		}
		list := map[string]bool{}
		stored, _ := phase["audience"].([]any)
		for _, hash := range stored {
			list[fmt.Sprint(hash)] = true
		}
		for _, address := range f.addresses(prefix + uninviteKey) {
			hash := address.AccessCode().String()
			if _, known := list[hash]; !known {
				f.fail(prefix+uninviteKey, f.l.Text("{address} is not on the list", "address", address.String()))
			}
			list[hash] = false
		}
		for _, address := range f.addresses(prefix + inviteKey) {
			list[address.AccessCode().String()] = true
		}
		maps.DeleteFunc(list, func(_ string, stays bool) bool { return !stays })
		f.written[at+".audience"] = prefix + inviteKey
		if len(list) == 0 || f.skipped[prefix+inviteKey] {
			f.fail(prefix+inviteKey, f.l.Text("give at least one address"))
			delete(phase, "audience")
			continue
		}
		phase["audience"] = slices.Sorted(maps.Keys(list))
		askForAddresses(file)
	}
}

// askForAddresses makes buyers confirm an email address, unless the event has another sign-in.
func askForAddresses(file object) {
	if file.get("queue.identity") == nil {
		file.set([]string{"queue", "identity"}, "link")
	}
}

// addresses returns the email addresses of an input.
func (f *Form) addresses(input string) (all []email.Address) {
	apart := func(r rune) bool { return unicode.IsSpace(r) || r == ',' || r == ';' }
	for text := range strings.FieldsFuncSeq(f.typed[input], apart) {
		if address, err := email.Parse(strings.Trim(text, "<>")); err != nil {
			f.fail(input, f.l.Text("{text} is not an email address", "text", strconv.Quote(text)))
		} else {
			all = append(all, address)
		}
	}
	return all
}
