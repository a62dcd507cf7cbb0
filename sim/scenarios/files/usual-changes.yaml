says: four members of a ring of 16 gracefully leave and rejoin in turn, without any failure
source: gyre
expected: every slot always has an owner, and no slot moves unnecessarily
nodes: 16
for: 50s
ring: { slots: 256 }
timeline:
  - { at: 5s, each: 0..3, every: 8s, withdraw }
  - { at: 10s, each: 0..3, every: 8s, join }
expect: { falseSuspects: 0, unownedMaxMs: 0ms, dualMs: 0ms, moves: 148 }
budget:
  inFlightMaxMs: { p99: 2ms }
  bytes: { mean: 1400 }
  datagrams: { mean: 12 }
  syncs: { mean: 1.6 }
