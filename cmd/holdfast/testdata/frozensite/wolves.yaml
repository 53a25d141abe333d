# A club's games with a season ticket, donations and bank transfers.
name: wolves
title: Wolves
organization: wolves
venue: {name: Ice Arena, city: Kiel, time_zone: Europe/Berlin}
seller: {name: Wolves e.V., address: "Eisweg 4, 24103 Kiel", tax_id: DE987654321, pay_to: IBAN DE02 1203 0000 0000 2020 51}
contact: {name: Box office, email: tickets@example.org}
currency: eur
dates:
  - {name: wolves-bears, starts: 2096-09-14 19:30, title: Wolves v Bears}
  - {name: wolves-foxes, starts: 2096-09-21 19:30, title: Wolves v Foxes, price_class: Top game}
  - {name: wolves-lynx, starts: 2096-09-28, title: Wolves v Lynx}
price_classes: [{name: Top game, prices: {Seats: "45.00"}}]
seasons: [{name: wolves-season, title: Season ticket, prices: {Seats: "90.00"}}]
tiers: [{name: Seats, price: "30.00"}]
sections: [{name: Stand, tier: Seats, rows: "A-F x 10"}]
questions: [{name: news, label: Send me the club's news, type: marketing}]
transfers: {enabled: true}
resale: {enabled: true}
exchanges: {enabled: true}
checkout:
  mode: test
  account: acct_sandbox
  invoices: true
  bank_transfer: true
  donations: {max: "500.00", purpose: For the youth team}
  tax: {percent: 7, included: true}
