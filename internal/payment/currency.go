package payment

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// CheckAmount returns an error if the provider would not accept a payment of this amount.
func CheckAmount(m holdfast.Money) error {
	rule, known := m.Currency.Rule()
	bad := func(format string, args ...any) error {
		return &Error{
			Kind:    Invalid,
			Op:      "check amount",
			Message: m.String() + " cannot be charged: " + fmt.Sprintf(format, args...),
		}
	}
	switch {
	case !known:
		return bad("%q is not a currency code such as eur", m.Currency)
	case rule.Unsupported:
		return bad("the payment provider does not charge in this currency")
	case m.AmountMinor < rule.ChargeMin:
		return bad("the minimum is %d", rule.ChargeMin)
	case m.AmountMinor > rule.ChargeMax:
		return bad("the maximum is %d", rule.ChargeMax)
	case m.AmountMinor%rule.ChargeStep != 0:
		return bad("amounts in this currency must be multiples of %d", rule.ChargeStep)
	}
	return nil
}
