# Odd numbers are on the left of the aisle, and even ones on the right.
tiers: [Stalls, Rear stalls, Balcony, Box]
shapes:
  - {text: Stage, points: [[-260, -190], [260, -80]]}
  - {text: Entrance, points: [[-90, 870], [90, 920]]}
sections:
  - name: Stalls
    tier: Stalls
    at: [0, 20]
    radius: 1200
    rows:
      - {row: A, seats: 23-1 odd | 2-24 even, wheelchair: "23, 24", companion: "21-17 odd, 18-22 even"}
      - {rows: B-D, seats: 23-1 odd | 2-24 even}
      - {rows: E-H, seats: 25-1 odd | 2-26 even}
      - {rows: J-N, seats: 27-1 odd | 2-28 even, tier: Rear stalls}
      - {rows: P-R, seats: 29-1 odd | 2-30 even, tier: Rear stalls}
  - {name: Box 1, tier: Box, whole: true, at: [-470, 110], turn: 75, rows: A-B x 3}
  - {name: Box 2, tier: Box, whole: true, at: [470, 110], turn: -75, rows: A-B x 3}
  - name: Balcony
    tier: Balcony
    at: [0, 640]
    radius: 1100
    rows:
      - {rows: A-F, seats: 35-1 odd | 2-36 even}
