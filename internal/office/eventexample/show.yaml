# A play with three dates. Each date is an event with seats and a sale of its own; the rest of this file describes them all.
name: storm-warning
title: Storm Warning
venue: {name: Studio, address: "Theaterplatz 1, 24103 Kiel, Germany", time_zone: Europe/Berlin}
image: lighthouse.jpg
contact: {name: Stadttheater box office, email: tickets@example.org}
description: Two keepers, one lamp, and a night that will not end.
currency: eur

dates:
  - name: storm-warning-premiere   # without a name, a date is named after its start
    starts: 2027-11-05 19:30
    allocations:                   # further seats that are kept back on this date
      - {name: Press, seats: [{section: Stalls, rows: B}]}
  - {starts: 2027-11-06 19:30}
  - {starts: 2027-11-07 15:00, doors: 2027-11-07 14:15}

rules: {seats_per_buyer: 6}        # on all dates together, like the uses of codes

price_types: [{name: Adult}, {name: Child}]
tiers:
  - {name: Stalls, price: "32.00", prices: {Child: "16.00"}}
sections:
  - name: Stalls
    tier: Stalls
    rows: [{rows: A-H, seats: 1-15}]
allocations:
  - {name: Press, seats: [{section: Stalls, rows: A, seats: 1-4}]}

checkout:
  mode: test
  account: acct_sandbox
