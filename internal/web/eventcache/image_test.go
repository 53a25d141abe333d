package eventcache

import "testing"

func TestImageIsScaledOnceAndNobodyWaits(t *testing.T) {
	e := &Event{image: imageCache{scaled: map[int][]byte{}}}
	get := func(scale func() []byte) string { return string(e.image.scaledCopy(e.image.hash, 400, scale)) }
	again := func() []byte {
		t.Error("the image is scaled a second time")
		return nil
	}
	get(func() []byte { return nil }) // the budget refuses
	first := get(func() []byte {
		if got := get(again); got != "" {
			t.Errorf("got %q while the image is being scaled", got)
		}
		return []byte("small")
	})
	if later := get(again); first != "small" || later != "small" {
		t.Errorf("got %q and then %q, want the copy", first, later)
	}
	if got := e.image.scaledCopy([32]byte{1}, 400, again); got != nil {
		t.Errorf("got %q for another image", got)
	}
}
