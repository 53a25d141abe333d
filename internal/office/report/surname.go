package report

import (
	"slices"
	"strings"
)

var nameSuffixes = []string{"jr", "sr", "ii", "iii", "iv", "phd", "md", "obe", "mbe", "ltd", "inc", "gmbh"}

// surname returns the word under which a guest list files a name. Buyers type their name in one field, so this is the last
// word before any comma or bracket that is not a suffix such as Jr.
func surname(name string) string {
	if end := strings.IndexAny(name, ",("); end > 0 {
		name = name[:end]
	}
	for _, word := range slices.Backward(strings.Fields(name)) {
		if !slices.Contains(nameSuffixes, strings.ToLower(strings.TrimSuffix(word, "."))) {
			return word
		}
	}
	return name
}
