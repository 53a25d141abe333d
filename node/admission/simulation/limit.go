package simulation

// machineLimit models the state machine's own admission limits (fsm/admit.go). Whatever the leader requests, calls are
// capped by the session limit and the free stock, and at least one visitor is called if units are free and no one is
// browsing. Its moving averages give each observation a weight of 1/16.

type machineLimit struct {
	show, units float64 // averages: share of called visitors who arrive, and units per sale
	openTurns   []turn  // turns whose call window is still open
}

// turn counts the visitors who were called in the same second, and those of them who have arrived.
type turn struct {
	at              float64
	called, arrived int
}

func newMachineLimit() machineLimit { return machineLimit{show: 1, units: 2} }

// limitCalls returns how many of the requested visitors may be called.
func (r *run) limitCalls(asked int) int {
	c := &r.limit
	for len(c.openTurns) > 0 && c.openTurns[0].at+r.Window.Seconds() <= r.now {
		t := c.openTurns[0]
		c.show += (float64(min(t.arrived, t.called))/float64(t.called) - c.show) / 16
		c.openTurns = c.openTurns[1:]
	}
	show := max(c.show, 1./16)
	expected := int(show * float64(r.calledRecently()))
	stock := float64(r.free) / max(c.units, 1)
	if r.free*100 > r.Units {
		stock *= 1.2
	}
	room := max(0, min(r.Ceiling-r.active-expected, int(stock)-r.browsing-expected))
	n := min(asked, int(float64(room)/show))
	if n == 0 && r.free > 0 && r.browsing+expected == 0 && r.active < r.Ceiling {
		n = 1
	}
	return n
}

// addTurn records how many visitors were called in one second.
func (c *machineLimit) addTurn(at float64, called int) {
	if called > 0 {
		c.openTurns = append(c.openTurns, turn{at: at, called: called})
	}
}

// addArrival counts a visitor's arrival towards the turn in which the visitor was called.
func (c *machineLimit) addArrival(called float64) {
	for i := range c.openTurns {
		if c.openTurns[i].at == called {
			c.openTurns[i].arrived++
		}
	}
}

func (c *machineLimit) addSale(units int) { c.units += (float64(units) - c.units) / 16 }
