package webtest

// ClubFile is the event file of a club with three games and a season, all far in the future. The season's 100.00 for a seat
// split into 25.00, 25.00 and 50.00. In each event, units 0-19 are the Stand's seats, 20-49 the Terrace, and 50-59 Parking.
const ClubFile = `name: wolves
title: Wolves
currency: eur
venue: {name: Ice Arena, city: Oulu, time_zone: Europe/Helsinki}
checkout: {mode: test, account: acct_sandbox}
transfers: {}
resale: {}
price_types: [{name: adult}, {name: child}]
tiers:
  - {name: Seats, price: '30.00', prices: {child: '15.00'}}
  - {name: Terrace, price: '10.00', quantity: 30}
sections:
  - {name: Stand, tier: Seats, rows: [{rows: A-B, seats: 1-10}]}
add_ons: [{name: Parking, price: '5.00', stock: 10, per_order: 2}]
dates:
  - {name: wolves-1, starts: '2037-09-12 19:00'}
  - {name: wolves-2, starts: '2037-09-19 19:00'}
  - {name: wolves-3, starts: '2037-09-26 19:00', prices: {Seats: '60.00'}}
seasons:
  - name: wolves-season
    title: Season ticket
    prices: {Seats: '100.00', Terrace: '24.00'}
    type_prices: {child: {Seats: '40.00'}}
    add_on_prices: {Parking: '12.00'}
`
