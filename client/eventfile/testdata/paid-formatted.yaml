name: paid
title: An evening that costs something
currency: eur
tiers:
  - name: gold
    price: "49.00"
sections:
  - name: Stalls
    tier: gold
    rows:
      - {rows: A-C, seats: 1-10}
checkout:
  mode: test
  account: acct_sandbox
  fees:
    per_seat: "1.50"
    per_order: "2.00"
    percent: "2.5"
    keep: true
  tax:
    percent: "19"
    included: true
  least: "0.50"
  pay_again: 24h0m0s
  at_once: 30m0s
  invoices: true
  promos:
    - hash: promo_26405f6304ffa249e35dbd5069691c79
      percent: "10.5"
      uses: 100
    - hash: promo_37df7a0a1006ff94b1fa36c1e259368c
      amount: "5.00"
