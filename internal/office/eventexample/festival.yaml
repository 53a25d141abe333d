# A festival of three days. Day tickets and passes share the capacity of each day.
name: dune-days
title: Dune Days
venue: {name: Lighthouse Meadow, address: "Deichweg 1, 24159 Kiel, Germany", time_zone: Europe/Berlin}
image: lighthouse.jpg
contact: {name: Dune Days, email: tickets@example.org}
description: Three days of music behind the dyke, on two stages.
currency: eur

days:                              # a ticket enters once on each of its days
  - {name: Day 1, starts: 2027-09-03 14:00, ends: 2027-09-04 04:00, capacity: 900}
  - {name: Day 2, starts: 2027-09-04 12:00, ends: 2027-09-05 04:00, capacity: 900}
  - {name: Day 3, starts: 2027-09-05 12:00, ends: 2027-09-05 23:00, capacity: 600}

rules: {seats_per_buyer: 8}

tiers:                             # a ticket type without a quantity can fill its days
  - {name: Festival pass, price: "129.00", days: [all], quantity: 500, description: All three days}
  - {name: Day 1, price: "55.00", days: [Day 1]}
  - {name: Day 2, price: "65.00", days: [Day 2]}
  - {name: Day 3, price: "45.00", days: [Day 3]}

add_ons:
  - {name: Camping, price: "25.00", stock: 300, days: [Day 1, Day 2, Day 3]}
  - {name: Programme, price: "5.00", stock: 500}   # without days, an add-on is good once

entrances:                         # door staff choose one on their scanners
  - {name: Main gate}
  - {name: Camp site, admits: [Camping]}
  - {name: Kiosk, admits: [Programme]}

checkout:
  mode: test
  account: acct_sandbox
