package dashboard

import "testing"

func TestAnImportedTicketShowsNoIDThatWasMadeUp(t *testing.T) {
	for id, want := range map[string]string{
		"import:code-hash-0a1b": "", "eventim:code-hash-0a1b": "eventim", "import:4711": "4711", "eventim:4711": "eventim: 4711",
	} {
		if got := importedID(id); got != want {
			t.Errorf("%s is shown as %q, want %q", id, got, want)
		}
	}
}
