package retry

import "testing"

func TestDrain(*testing.T) { Drain(3) }
