name: paid
title: An evening that costs something
venue: {name: Club 27, time_zone: Europe/Berlin}
starts: 2030-03-12 20:00
currency: eur
tiers:
  - {name: gold, price: 49}
sections:
  - {name: Stalls, tier: gold, rows: "A-C x 10"}
checkout:
  mode: test
  account: acct_sandbox
  fees: {per_seat: "1.50", per_order: "2.00", percent: 2.5, keep: true}
  tax: {percent: 19, included: true}
  least: "0.50"
  pay_again: 24h
  at_once: 30m
  invoices: true
  promos:
    - {code: EARLY, percent: 10.5, uses: 100}
    - {code: friends, amount: "5.00"}
