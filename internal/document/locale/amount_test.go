package locale

import "testing"

func TestParseAmount(t *testing.T) {
	for text, want := range map[string]int64{"15": 1500, " 15.5 ": 1550, "15,50": 1550, "0": 0, "15.": 1500,
		"1,400.00": 140000, "1.400,5": 140050, "1.000.400,00": 100040000, "1 400,5": 140050, "1'400": 140000, "1,000,000": 100000000} {
		if got, ok := ParseAmount(text, "eur"); !ok || got != want {
			t.Errorf("%q is %d (%t), want %d", text, got, ok, want)
		}
	}
	for _, text := range []string{"", "-5", "1.000", "1,000", "1,40.00", "1.400.00", "10%", "1e3", "ten", "99999999999999999999"} {
		if got, ok := ParseAmount(text, "eur"); ok {
			t.Errorf("%q is read as %d", text, got)
		}
	}
	if got, ok := ParseAmount("1,000", "jpy"); ok {
		t.Errorf("1,000 yen are read as %d", got)
	}
}

func TestPercentageMayHaveItsSign(t *testing.T) {
	for text, want := range map[string]string{"10": "10", "10%": "10", " 7,5 % ": "7.5", "7,5\u00a0%": "7.5", "": "", "%": "%"} {
		if got := Percentage(text); got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}
