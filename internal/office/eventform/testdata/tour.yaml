# A show whose dates differ in venue, time zone, seating plan, prices and allocations.
name: tour
title: Tour
venue: {name: Home, city: Bonn, time_zone: Europe/Berlin}
currency: eur
dates:
  - {name: tour-one, starts: 2041-05-10 20:00, price_class: Gala, allocations: [{name: guests, seats: [{section: Left, rows: B}]}]}
  - {name: tour-two, starts: 2041-05-17 19:00, venue: {name: Dome, time_zone: Europe/Lisbon, plan: Round}}
  - {name: tour-three, starts: 2041-05-24 18:00, venue: {name: Twin, city: Ulm}}
  - {name: tour-four, starts: 2041-06-01 20:00, doors: 2041-06-01 19:00, prices: {Back: 35}}
plans:
  - name: Round
    sections: [{name: Ring, tier: Back, rows: A-B x 3}, {name: Boxes, tier: Loge, rows: A x 2}]
    allocations: [{name: promoter, seats: [{section: Ring, rows: A}]}]
tiers: [{name: Near, price: 60}, {name: Back, price: 40}, {name: Loge, price: 95}]
price_classes: [{name: Gala, prices: {Near: 75, Back: 50}}, {name: Spare}]
sections:
  - {name: Left, tier: Near, rows: A-B x 4}
  - {name: Right, tier: Back, rows: A x 5}
  - {name: Floor, tier: Back, capacity: 20}
allocations: [{name: guests}, {name: promoter, seats: [{section: Left, rows: A}]}]
queue: {opens: 2041-01-10 09:00, draw: 2041-01-10 09:55, sale: 2041-01-10 10:00, rate: 20}
checkout: {mode: test, account: acct_one, tax: {percent: 0}}
