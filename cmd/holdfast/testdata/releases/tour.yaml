# The shop whose data is kept of each release: see releases_test.go. The dates are far away, so that tickets still sell.
name: tour
organization: theatre-d-ete
title: Tour
venue: {name: Harbour Hall, city: Kiel, time_zone: Europe/Berlin}
contact: {name: Box office, email: tickets@example.org}
seller: {name: Theatre Ltd, address: "Am Kai 1, 24103 Kiel", tax_id: DE123456789, pay_to: IBAN DE02 1203 0000 0000 2020 51}
currency: eur
dates:
  - {name: tour-kiel, starts: 2036-11-05 20:00}
  - {name: tour-turku, starts: 2036-11-12 20:00, venue: {name: Cable Hall, time_zone: Europe/Helsinki}, prices: {Seats: "69.00"}}
tiers: [{name: Seats, price: "59.00"}]
sections: [{name: Stalls, tier: Seats, rows: "A-D x 10"}]
add_ons: [{name: Parking, price: "8.00", stock: 20}]
transfers: {enabled: true}
checkout:
  mode: test
  account: acct_sandbox
  invoices: true
  fees: {per_seat: "1.50"}
  tax: {percent: 7}
  promos: [{code: EARLY, percent: 10}]
