package report

import (
	"slices"
	"strings"
)

// nameSuffixes are compared with their case, because Ii and Obe are surnames.
var nameSuffixes = []string{"Jr", "jr", "JR", "Sr", "sr", "SR", "II", "III", "IV", "PhD", "MD", "OBE", "MBE", "Ltd", "Inc", "GmbH"}

// surname returns the word under which a guest list files a name. Buyers type their name in one field, so this is the last
// word before any comma or bracket that is not a suffix such as Jr.
func surname(name string) string {
	if end := strings.IndexAny(name, ",("); end > 0 {
		name = name[:end]
	}
	for _, word := range slices.Backward(strings.Fields(name)) {
		if !slices.Contains(nameSuffixes, strings.ReplaceAll(word, ".", "")) {
			return word
		}
	}
	return name
}
