# A theatre with 1,200 seats. Members buy from Tuesday with their codes, everyone else from Friday.
name: the-keeper
title: The Lighthouse Keeper
venue: {name: Stadttheater, address: "Theaterplatz 1, 24103 Kiel, Germany", time_zone: Europe/Berlin}
doors: 2027-12-10 18:45
starts: 2027-12-10 19:30
ends: 2027-12-10 22:00
image: lighthouse.jpg
performers: [Marta Lind, Jonas Okafor, The Stadttheater Orchestra]
contact: {name: Stadttheater box office, email: tickets@example.org}
seller: {name: Stadttheater GmbH, address: "Theaterplatz 1, 12345 Neustadt", tax_id: DE123456789}
description: |
  On the night before her light is switched off for good, a keeper sees a ship that sank forty years ago.
  A **musical for everyone from eight years**, with a storm on stage and a thirty-piece orchestra beneath it.

  There is one interval. The storm has flashing lights.
currency: eur

price_types: [{name: Adult}, {name: Child}]
tiers:
  - {name: Stalls, price: "59.00", prices: {Child: "29.00"}}
  - {name: Rear stalls, price: "44.00", prices: {Child: "22.00"}}
  - {name: Balcony, price: "29.00", prices: {Child: "15.00"}}

# Odd numbers are on the left of the aisle, even ones on the right. Each price has wheelchair spaces.
shapes:
  - {text: Stage, points: [[220, -90], [780, -90], [780, 10], [690, 46], [595, 64], [500, 70], [405, 64], [310, 46], [220, 10]]}
sections:
  - name: Stalls
    tier: Stalls
    at: [500, 170]
    radius: 1000   # the rows curve around the stage
    rows:
      - {row: A, seats: 31-1 odd | 2-32 even, wheelchair: "31, 32", companion: "29-25 odd, 26-30 even"}
      - {rows: B-L, seats: 31-1 odd | 2-32 even}
      - {rows: M-T, seats: 35-1 odd | 2-36 even, tier: Rear stalls}
      - {row: U, seats: 35-1 odd | 2-36 even, tier: Rear stalls, wheelchair: "35, 36", companion: "33-29 odd, 30-34 even"}
  - name: Balcony
    tier: Balcony
    at: [500, 880]
    radius: 1710
    rows:
      - {rows: I-XI roman, seats: 41-1 odd | 2-40 even}
      - {row: XII, seats: 41-1 odd | 2-40 even, wheelchair: "41, 40", companion: "39-35 odd, 34-38 even"}

allocations:
  - {name: sponsor, owner: Harbour Bank, release: 2027-12-01 10:00, seats: [{section: Stalls, rows: F, seats: "19-1 odd, 2-20 even"}]}

# Create the codes with: holdfast code create the-keeper --count 500 --phase "Members' presale" --file codes.txt
phases:
  - {name: Members' presale, opens: 2027-09-14 10:00, closes: 2027-09-16 22:00, audience: codes, seats_per_order: 4, waiting_room: true}
  - {name: General sale, opens: 2027-09-17 10:00}

add_ons:
  - {name: Parking, price: "8.00", stock: 150, per_order: 1}
  - {name: Programme, price: "4.50", stock: 600}
questions:
  - {name: guest, label: Name on the ticket, per: ticket}
  - {name: terms, label: I accept the house rules, type: consent, required: true, url: "https://example.org/rules"}

checkout:
  mode: test
  account: acct_sandbox
  fees: {name: Booking fee, per_seat: "1.00"}
  tax: {percent: 7, included: true}
