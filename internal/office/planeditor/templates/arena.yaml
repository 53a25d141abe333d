# Blocks on all sides of an ice rink, numbered clockwise.
tiers: [Side, End, Corner]
shapes:
  - {text: Rink, points: [[960, 400], [951, 467], [925, 530], [884, 584], [830, 625], [767, 651], [700, 660], [-700, 660], [-767, 651], [-830, 625], [-884, 584], [-925, 530], [-951, 467], [-960, 400], [-960, -400], [-951, -467], [-925, -530], [-884, -584], [-830, -625], [-767, -651], [-700, -660], [700, -660], [767, -651], [830, -625], [884, -584], [925, -530], [951, -467], [960, -400]]}
  - {text: Entrance, points: [[-150, 1250], [150, 1350]]}
sections:
  - {name: "101", tier: Side, at: [-600, -750], turn: 180, rows: [{row: 1, seats: 22, wheelchair: 1-1, companion: 2-4}, 2-14 x 22]}
  - {name: "102", tier: Side, at: [0, -750], turn: 180, rows: [{row: 1, seats: 22, wheelchair: 1-1, companion: 2-4}, 2-14 x 22]}
  - {name: "103", tier: Side, at: [600, -750], turn: 180, rows: [{row: 1, seats: 22, wheelchair: 1-1, companion: 2-4}, 2-14 x 22]}
  - {name: "104", tier: Corner, at: [1006, -706], turn: -135, radius: 150,
     rows: "1 x 8, 2 x 10, 3 x 11, 4 x 13, 5 x 15, 6 x 17, 7 x 19, 8 x 21, 9 x 23, 10 x 25, 11 x 27, 12 x 28, 13 x 30, 14 x 32"}
  - {name: "105", tier: End, at: [1050, -300], turn: -90, rows: 1-14 x 22}
  - {name: "106", tier: End, at: [1050, 300], turn: -90, rows: 1-14 x 22}
  - {name: "107", tier: Corner, at: [1006, 706], turn: -45, radius: 150,
     rows: "1 x 8, 2 x 10, 3 x 11, 4 x 13, 5 x 15, 6 x 17, 7 x 19, 8 x 21, 9 x 23, 10 x 25, 11 x 27, 12 x 28, 13 x 30, 14 x 32"}
  - {name: "108", tier: Side, at: [600, 750], turn: 0, rows: [{row: 1, seats: 22, wheelchair: 1-1, companion: 2-4}, 2-14 x 22]}
  - {name: "109", tier: Side, at: [0, 750], turn: 0, rows: [{row: 1, seats: 22, wheelchair: 1-1, companion: 2-4}, 2-14 x 22]}
  - {name: "110", tier: Side, at: [-600, 750], turn: 0, rows: [{row: 1, seats: 22, wheelchair: 1-1, companion: 2-4}, 2-14 x 22]}
  - {name: "111", tier: Corner, at: [-1006, 706], turn: 45, radius: 150,
     rows: "1 x 8, 2 x 10, 3 x 11, 4 x 13, 5 x 15, 6 x 17, 7 x 19, 8 x 21, 9 x 23, 10 x 25, 11 x 27, 12 x 28, 13 x 30, 14 x 32"}
  - {name: "112", tier: End, at: [-1050, 300], turn: 90, rows: 1-14 x 22}
  - {name: "113", tier: End, at: [-1050, -300], turn: 90, rows: 1-14 x 22}
  - {name: "114", tier: Corner, at: [-1006, -706], turn: 135, radius: 150,
     rows: "1 x 8, 2 x 10, 3 x 11, 4 x 13, 5 x 15, 6 x 17, 7 x 19, 8 x 21, 9 x 23, 10 x 25, 11 x 27, 12 x 28, 13 x 30, 14 x 32"}
