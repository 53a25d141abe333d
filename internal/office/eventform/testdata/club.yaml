# One ticket type, which nothing refers to, beside an add-on. A single edit can leave the add-on alone.
name: club
currency: gbp
tiers: [{name: Dance floor, price: 14, quantity: 70}]
add_ons: [{name: Cloakroom, price: 2, stock: 45}]
