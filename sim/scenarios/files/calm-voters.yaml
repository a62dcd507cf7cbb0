says: all voters of a ring are replaced twice in a healthy cluster
source: gyre
expected: every slot has an owner at all times
nodes: 7
for: 40s
ring: { mode: majority, slots: 64, voters: 0..2 }
timeline:
  - { at: 8s, voters: [3, 4, 5] }
  - { at: 20s, voters: [0, 1, 6] }
expect: { moves: 0, unownedMs: 0ms, dualMs: 0ms, falseSuspects: 0, votersMs: 6s }
