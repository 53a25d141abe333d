# A tour of six dates. They share one waiting room: one entry, one draw and one position for all.
name: northern-lights
title: Northern Lights on Tour
venue: {name: Harbour Hall, city: Kiel, address: "Am Kai 1, 24103 Kiel, Germany", time_zone: Europe/Berlin}
image: lighthouse.jpg
contact: {name: Northern Lights, email: tickets@example.org}
description: Six nights along the coast.
currency: eur

dates:
  - {starts: 2027-11-05 20:00, prices: {Seats: "69.00"}}   # the opening night has its own price
  - {starts: 2027-11-06 20:00}
  - starts: 2027-11-12 20:00
    venue: {name: Old Shipyard, city: Rostock, address: "Werftstrasse 2, 18057 Rostock, Germany", plan: Shipyard}
  - starts: 2027-11-13 20:00
    venue: {name: Old Shipyard, city: Rostock, address: "Werftstrasse 2, 18057 Rostock, Germany", plan: Shipyard}
  - starts: 2027-11-19 20:00       # on the clocks of its own venue
    venue: {name: Cable Hall, city: Helsinki, address: "Satamakatu 9, 00160 Helsinki, Finland", time_zone: Europe/Helsinki, plan: Cable Hall}
  - starts: 2027-11-20 20:00
    venue: {name: Cable Hall, city: Helsinki, address: "Satamakatu 9, 00160 Helsinki, Finland", time_zone: Europe/Helsinki, plan: Cable Hall}

queue:
  opens: 2027-09-10 09:00
  draw: 2027-09-10 09:55
  sale: 2027-09-10 10:00

rules: {seats_per_buyer: 6}        # on all dates together

tiers:
  - {name: Seats, price: "59.00"}
  - {name: Standing, price: "39.00"}
sections:                          # the seating plan of the dates that name none
  - name: Gallery
    tier: Seats
    rows: [{rows: A-H, seats: 1-20}]
  - {name: Floor, tier: Standing, capacity: 200}
plans:
  - name: Shipyard
    sections:
      - {name: Grandstand, tier: Seats, rows: [{rows: A-D, seats: 1-30}]}
      - {name: Floor, tier: Standing, capacity: 240}
  - name: Cable Hall
    sections:
      - {name: Stalls, tier: Seats, rows: [{rows: A-K, seats: 1-24}]}
      - {name: Floor, tier: Standing, capacity: 96}

checkout:
  mode: test
  account: acct_sandbox
