# 1,200 seats. Odd numbers are on the left of the aisle, even ones on the right.
shapes:
  - {text: Stage, points: [[250, 0], [750, 60]]}
sections:
  - name: Stalls
    tier: Stalls
    at: [500, 100]              # the middle of row A
    rows:
      - {rows: A-L, seats: 31-1 odd | 2-32 even}
      - {rows: M-T, seats: 35-1 odd | 2-36 even, tier: Rear stalls}
      - {row: U, seats: 35-1 odd | 2-36 even, tier: Rear stalls, wheelchair: "35, 36", companion: "33-29 odd, 30-34 even"}
  - name: Balcony
    tier: Balcony
    at: [500, 800]
    rows:
      - {rows: I-XII roman, seats: 41-1 odd | 2-40 even}
tiers: [Stalls, Rear stalls, Balcony]
