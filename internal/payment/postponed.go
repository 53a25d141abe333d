package payment

// Postponed is the error of an email that was not sent because the whole email server is busy or down. That is no failure of
// the email, so the worker counts no try.
type Postponed struct {
	Outage error // why the server is down; nil if it is only busy
}

func (p *Postponed) Error() string {
	if p.Outage == nil {
		return "the email server is at its rate limit"
	}
	return p.Outage.Error()
}

func (p *Postponed) Unwrap() error { return p.Outage }
