# A club's home games, and a season ticket for all of them.
name: kiel-seals
title: Kiel Seals
venue: {name: Ice Arena, city: Kiel, address: "Hafenstraße 1, 24103 Kiel, Germany", time_zone: Europe/Berlin}
contact: {name: Kiel Seals ticket office, email: tickets@example.org}
description: Ice hockey by the sea.
currency: eur

dates:
  - {starts: 2027-09-17 19:30, title: Seals v Bears, description: The team is presented at 19:00.}
  - {starts: 2027-10-01 19:30, title: Seals v Foxes}
  - {starts: 2027-10-17 16:30, title: Seals v Sharks, price_class: Top game}
  - {starts: 2027-11-05 19:30, title: Seals v Eagles}
  - {starts: 2027-11-21, title: Seals v Lynx}   # the league has yet to fix the time

price_classes:
  - {name: Top game, prices: {Seats: "36.00", Terrace: "19.00"}}

seasons:
  - name: kiel-seals-season   # without `games`, it has all dates
    title: Season ticket
    prices: {Seats: "119.00", Terrace: "59.00"}
    type_prices: {Child: {Seats: "49.00", Terrace: "25.00"}}
    allocation: Season seats

transfers: {}
price_types: [{name: Adult}, {name: Child}]
tiers:
  - {name: Seats, price: "28.00", prices: {Child: "12.00"}}
  - {name: Terrace, price: "15.00", prices: {Child: "6.00"}}
sections:
  - {name: Main stand, tier: Seats, rows: [{rows: A-K, seats: 1-30}]}
  - {name: Terrace, tier: Terrace, capacity: 800}
allocations:
  - name: Season seats        # single tickets cannot take these
    seats: [{section: Main stand, rows: A-E}, {section: Terrace, quantity: 300}]

checkout:
  mode: test
  account: acct_sandbox
