package organizer

// This file has the parts that requests share. A request whose route has {event} is, or embeds, one of the four structs.

// EventRequest is a request whose route has {event}.
type EventRequest interface {
	// EventName returns the name or the id of the event.
	EventName() string
}

// OrderRequest is a request whose route has {event} and {order}.
type OrderRequest interface {
	EventRequest
	// OrderName returns the id or the short code of the order.
	OrderName() string
}

// KeyedRequest is a request that can have an idempotency key.
type KeyedRequest interface {
	EventRequest
	// Key returns the idempotency key, which may be empty.
	Key() string
}

// EventRef names an event.
type EventRef struct {
	Event string `json:"-" path:"event"`
}

// EventName implements EventRequest.
func (r EventRef) EventName() string { return r.Event }

// EventAction names an event that an operation changes.
type EventAction struct {
	Event          string `json:"-" path:"event"`
	IdempotencyKey string `json:"-" header:"Idempotency-Key"`
}

// EventName implements EventRequest.
func (r EventAction) EventName() string { return r.Event }

// Key implements KeyedRequest.
func (r EventAction) Key() string { return r.IdempotencyKey }

// OrderRef names an order.
type OrderRef struct {
	Event string `json:"-" path:"event"`
	Order string `json:"-" path:"order"` // its id, or its short code such as K7M3QXA
}

// EventName implements EventRequest.
func (r OrderRef) EventName() string { return r.Event }

// OrderName implements OrderRequest.
func (r OrderRef) OrderName() string { return r.Order }

// OrderAction names an order that an operation changes.
type OrderAction struct {
	Event          string `json:"-" path:"event"`
	Order          string `json:"-" path:"order"` // its id, or its short code such as K7M3QXA
	IdempotencyKey string `json:"-" header:"Idempotency-Key"`
}

// EventName implements EventRequest.
func (r OrderAction) EventName() string { return r.Event }

// OrderName implements OrderRequest.
func (r OrderAction) OrderName() string { return r.Order }

// Key implements KeyedRequest.
func (r OrderAction) Key() string { return r.IdempotencyKey }
