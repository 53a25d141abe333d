package report

import "testing"

func TestSurname(t *testing.T) {
	for name, want := range map[string]string{
		"Ada King Lovelace": "Lovelace",
		"Lovelace, Ada":     "Lovelace",
		"Sammy Davis Jr.":   "Davis",
		"Ann Vogel (press)": "Vogel",
		"(Dr) Ann Lee":      "Lee",
		"Jane Doe Ph.D.":    "Doe",
		"Ade Obe":           "Obe",
		"Ade Obe OBE":       "Obe",
		"Cher":              "Cher",
		"":                  "",
	} {
		if got := surname(name); got != want {
			t.Errorf("surname(%q) = %q, want %q", name, got, want)
		}
	}
}
