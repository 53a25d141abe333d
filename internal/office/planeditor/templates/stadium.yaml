# Two rings of blocks around a pitch, numbered clockwise.
tiers: [Lower side, Lower end, Upper side, Upper end]
shapes:
  - {text: Pitch, points: [[-2100, -1300], [2100, 1300]]}
sections:
  - {name: "101", tier: Lower side, at: [-1600, -1500], turn: 180, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "102", tier: Lower side, at: [-800, -1500], turn: 180, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "103", tier: Lower side, at: [0, -1500], turn: 180, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "104", tier: Lower side, at: [800, -1500], turn: 180, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "105", tier: Lower side, at: [1600, -1500], turn: 180, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "106", tier: Lower end, at: [2212, -1412], turn: -135, radius: 300,
     rows: "1 x 17, 2 x 19, 3 x 21, 4 x 23, 5 x 25, 6 x 27, 7 x 28, 8 x 30, 9 x 32, 10 x 34, 11 x 36, 12 x 38, 13 x 40, 14 x 42, 15 x 44, 16 x 45, 17 x 47, 18 x 49, 19 x 51, 20 x 53"}
  - {name: "107", tier: Lower end, at: [2300, -800], turn: -90, rows: 1-20 x 30}
  - {name: "108", tier: Lower end, at: [2300, 0], turn: -90, rows: 1-20 x 30}
  - {name: "109", tier: Lower end, at: [2300, 800], turn: -90, rows: 1-20 x 30}
  - {name: "110", tier: Lower end, at: [2212, 1412], turn: -45, radius: 300,
     rows: "1 x 17, 2 x 19, 3 x 21, 4 x 23, 5 x 25, 6 x 27, 7 x 28, 8 x 30, 9 x 32, 10 x 34, 11 x 36, 12 x 38, 13 x 40, 14 x 42, 15 x 44, 16 x 45, 17 x 47, 18 x 49, 19 x 51, 20 x 53"}
  - {name: "111", tier: Lower side, at: [1600, 1500], turn: 0, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "112", tier: Lower side, at: [800, 1500], turn: 0, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "113", tier: Lower side, at: [0, 1500], turn: 0, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "114", tier: Lower side, at: [-800, 1500], turn: 0, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "115", tier: Lower side, at: [-1600, 1500], turn: 0, rows: [{row: 1, seats: 30, wheelchair: 1-1, companion: 2-4}, 2-20 x 30]}
  - {name: "116", tier: Lower end, at: [-2212, 1412], turn: 45, radius: 300,
     rows: "1 x 17, 2 x 19, 3 x 21, 4 x 23, 5 x 25, 6 x 27, 7 x 28, 8 x 30, 9 x 32, 10 x 34, 11 x 36, 12 x 38, 13 x 40, 14 x 42, 15 x 44, 16 x 45, 17 x 47, 18 x 49, 19 x 51, 20 x 53"}
  - {name: "117", tier: Lower end, at: [-2300, 800], turn: 90, rows: 1-20 x 30}
  - {name: "118", tier: Lower end, at: [-2300, 0], turn: 90, rows: 1-20 x 30}
  - {name: "119", tier: Lower end, at: [-2300, -800], turn: 90, rows: 1-20 x 30}
  - {name: "120", tier: Lower end, at: [-2212, -1412], turn: 135, radius: 300,
     rows: "1 x 17, 2 x 19, 3 x 21, 4 x 23, 5 x 25, 6 x 27, 7 x 28, 8 x 30, 9 x 32, 10 x 34, 11 x 36, 12 x 38, 13 x 40, 14 x 42, 15 x 44, 16 x 45, 17 x 47, 18 x 49, 19 x 51, 20 x 53"}
  - {name: "201", tier: Upper side, at: [-1600, -2220], turn: 180, rows: 1-18 x 30}
  - {name: "202", tier: Upper side, at: [-800, -2220], turn: 180, rows: 1-18 x 30}
  - {name: "203", tier: Upper side, at: [0, -2220], turn: 180, rows: 1-18 x 30}
  - {name: "204", tier: Upper side, at: [800, -2220], turn: 180, rows: 1-18 x 30}
  - {name: "205", tier: Upper side, at: [1600, -2220], turn: 180, rows: 1-18 x 30}
  - {name: "206", tier: Upper end, at: [2390, -2142], turn: -157.5, radius: 1020,
     rows: "1 x 30, 2 x 31, 3 x 32, 4 x 33, 5 x 34, 6 x 35, 7 x 36, 8 x 37, 9 x 38, 10 x 39, 11 x 40, 12 x 41, 13 x 42, 14 x 43, 15 x 44, 16 x 44, 17 x 45, 18 x 46"}
  - {name: "207", tier: Upper end, at: [2942, -1590], turn: -112.5, radius: 1020,
     rows: "1 x 30, 2 x 31, 3 x 32, 4 x 33, 5 x 34, 6 x 35, 7 x 36, 8 x 37, 9 x 38, 10 x 39, 11 x 40, 12 x 41, 13 x 42, 14 x 43, 15 x 44, 16 x 44, 17 x 45, 18 x 46"}
  - {name: "208", tier: Upper end, at: [3020, -800], turn: -90, rows: 1-18 x 30}
  - {name: "209", tier: Upper end, at: [3020, 0], turn: -90, rows: 1-18 x 30}
  - {name: "210", tier: Upper end, at: [3020, 800], turn: -90, rows: 1-18 x 30}
  - {name: "211", tier: Upper end, at: [2942, 1590], turn: -67.5, radius: 1020,
     rows: "1 x 30, 2 x 31, 3 x 32, 4 x 33, 5 x 34, 6 x 35, 7 x 36, 8 x 37, 9 x 38, 10 x 39, 11 x 40, 12 x 41, 13 x 42, 14 x 43, 15 x 44, 16 x 44, 17 x 45, 18 x 46"}
  - {name: "212", tier: Upper end, at: [2390, 2142], turn: -22.5, radius: 1020,
     rows: "1 x 30, 2 x 31, 3 x 32, 4 x 33, 5 x 34, 6 x 35, 7 x 36, 8 x 37, 9 x 38, 10 x 39, 11 x 40, 12 x 41, 13 x 42, 14 x 43, 15 x 44, 16 x 44, 17 x 45, 18 x 46"}
  - {name: "213", tier: Upper side, at: [1600, 2220], turn: 0, rows: 1-18 x 30}
  - {name: "214", tier: Upper side, at: [800, 2220], turn: 0, rows: 1-18 x 30}
  - {name: "215", tier: Upper side, at: [0, 2220], turn: 0, rows: 1-18 x 30}
  - {name: "216", tier: Upper side, at: [-800, 2220], turn: 0, rows: 1-18 x 30}
  - {name: "217", tier: Upper side, at: [-1600, 2220], turn: 0, rows: 1-18 x 30}
  - {name: "218", tier: Upper end, at: [-2390, 2142], turn: 22.5, radius: 1020,
     rows: "1 x 30, 2 x 31, 3 x 32, 4 x 33, 5 x 34, 6 x 35, 7 x 36, 8 x 37, 9 x 38, 10 x 39, 11 x 40, 12 x 41, 13 x 42, 14 x 43, 15 x 44, 16 x 44, 17 x 45, 18 x 46"}
  - {name: "219", tier: Upper end, at: [-2942, 1590], turn: 67.5, radius: 1020,
     rows: "1 x 30, 2 x 31, 3 x 32, 4 x 33, 5 x 34, 6 x 35, 7 x 36, 8 x 37, 9 x 38, 10 x 39, 11 x 40, 12 x 41, 13 x 42, 14 x 43, 15 x 44, 16 x 44, 17 x 45, 18 x 46"}
  - {name: "220", tier: Upper end, at: [-3020, 800], turn: 90, rows: 1-18 x 30}
  - {name: "221", tier: Upper end, at: [-3020, 0], turn: 90, rows: 1-18 x 30}
  - {name: "222", tier: Upper end, at: [-3020, -800], turn: 90, rows: 1-18 x 30}
  - {name: "223", tier: Upper end, at: [-2942, -1590], turn: 112.5, radius: 1020,
     rows: "1 x 30, 2 x 31, 3 x 32, 4 x 33, 5 x 34, 6 x 35, 7 x 36, 8 x 37, 9 x 38, 10 x 39, 11 x 40, 12 x 41, 13 x 42, 14 x 43, 15 x 44, 16 x 44, 17 x 45, 18 x 46"}
  - {name: "224", tier: Upper end, at: [-2390, -2142], turn: 157.5, radius: 1020,
     rows: "1 x 30, 2 x 31, 3 x 32, 4 x 33, 5 x 34, 6 x 35, 7 x 36, 8 x 37, 9 x 38, 10 x 39, 11 x 40, 12 x 41, 13 x 42, 14 x 43, 15 x 44, 16 x 44, 17 x 45, 18 x 46"}
