# As little as an event can have, so that every list gets its first entry.
name: bare
currency: eur
tiers: [{name: Entry, price: 0, quantity: 10}]
