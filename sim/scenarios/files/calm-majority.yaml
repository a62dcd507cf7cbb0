says: a ring in mode majority runs for ten minutes without any fault
source: gyre
expected: no lease expires and no slot moves
nodes: 5
for: 10m
ring: { mode: majority, slots: 64 }
expect: { moves: 0, unownedMs: 0ms, dualMs: 0ms, falseSuspects: 0 }
