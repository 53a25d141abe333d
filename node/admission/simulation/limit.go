package simulation

// machineLimit models the limits that the state machine applies to the controller's decisions (see fsm/admit.go). It
// caps admissions by the session limit and the remaining tickets, and admits at least one visitor if tickets remain and
// no one is browsing.

type machineLimit struct {
	show, units float64 // moving averages: share of admitted visitors who show up, and tickets per sale
	openTurns   []turn  // groups of admitted visitors who still have time to show up
}

// turn is a group of visitors admitted in the same second. It counts them, and how many of them have shown up.
type turn struct {
	at              float64
	called, arrived int
}

func newMachineLimit() machineLimit { return machineLimit{show: 1, units: 2} }

// limitCalls applies the state machine's limits to the number of visitors that the controller wants to admit.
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

// addTurn records how many visitors were admitted at the given time.
func (c *machineLimit) addTurn(at float64, called int) {
	if called > 0 {
		c.openTurns = append(c.openTurns, turn{at: at, called: called})
	}
}

// addArrival records that a visitor who was admitted at the given time has shown up.
func (c *machineLimit) addArrival(called float64) {
	for i := range c.openTurns {
		if c.openTurns[i].at == called {
			c.openTurns[i].arrived++
		}
	}
}

func (c *machineLimit) addSale(units int) { c.units += (float64(units) - c.units) / 16 }
