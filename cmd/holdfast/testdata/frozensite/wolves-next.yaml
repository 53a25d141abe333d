# The season in which the holders of wolves.yaml can renew their seats.
name: wolves-next
title: Wolves, next year
organization: wolves
venue: {name: Ice Arena, city: Kiel, time_zone: Europe/Berlin}
seller: {name: Wolves e.V., address: "Eisweg 4, 24103 Kiel", tax_id: DE987654321}
contact: {name: Box office, email: tickets@example.org}
currency: eur
dates: [{name: wolves-next-bears, starts: 2097-09-13 19:30, title: Wolves v Bears}]
seasons: [{name: wolves-next-season, title: Season ticket, prices: {Seats: "25.00"}}]
tiers: [{name: Seats, price: "30.00"}]
sections: [{name: Stand, tier: Seats, rows: "A-F x 10"}]
checkout: {mode: test, account: acct_sandbox, tax: {percent: 7, included: true}}
