package price

import "testing"

func TestTierOf(t *testing.T) {
	if TierOf(&Date{Tiers: []string{"a", "b"}}, &Date{Tiers: []string{"a", "c"}}, 0) != "a" {
		t.Fail()
	}
}

func TestGross(t *testing.T) {
	if Gross(Date{Net: 100}) != 100 {
		t.Fail()
	}
}

func TestAdd(t *testing.T) {
	var d Date
	d.Add("a", new(int))
	if len(d.Tiers) != 1 {
		t.Fail()
	}
}

func TestNote(t *testing.T) {
	sold := map[string]int{}
	Note(sold, map[string]int{})
	if len(sold) != 1 {
		t.Fail()
	}
}

func TestFits(t *testing.T) {
	if !Fits(1) {
		t.Fail()
	}
}

func TestThatAlwaysFails(t *testing.T) {
	Fits(8)
	t.Fail()
}
