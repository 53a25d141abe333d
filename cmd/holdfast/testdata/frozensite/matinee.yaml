# This event has all the work that is unfinished when the site stops, so that the others do not change with the date.
name: matinee
title: Matinee
organization: cellar
venue: {name: Cellar, city: Hamburg, time_zone: Europe/Berlin}
seller: {name: Cellar GmbH, address: "Hafenstraße 2, 20359 Hamburg", pay_to: IBAN DE02 1203 0000 0000 2020 51}
contact: {name: Box office, email: tickets@example.org}
currency: eur
starts: 2096-09-02 11:00
rules: {hold_ttl: 24h}
tiers: [{name: Seats, price: "20.00"}]
sections: [{name: Stalls, tier: Seats, rows: "A-B x 10"}]
transfers: {enabled: true}
checkout: {mode: test, account: acct_sandbox, bank_transfer: true, tax: {percent: 7, included: true}}
