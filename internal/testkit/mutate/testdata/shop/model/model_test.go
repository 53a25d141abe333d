package model

import (
	"testing"

	"example.com/shop/price"
	_ "example.com/shop/retry"
)

func TestMaySell(t *testing.T) {
	price.MaySell(true, true)
	if price.MaySell(false, false) {
		t.Fail()
	}
}
