package dashboard

// Patterns returns the patterns of all routes.
func Patterns() (all []string) {
	for _, r := range new(Dashboard).routes() {
		all = append(all, r.pattern)
	}
	return all
}

var SearchTimeMax = &searchTimeMax
