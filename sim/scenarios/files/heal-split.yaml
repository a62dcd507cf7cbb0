says: a ring of 12 members is partitioned into halves and later into thirds, and heals each time
source: gyre
expected: members on the same side never declare each other faulty or take each other's slots (S25, R14)
nodes: 12
for: 130s
ring: { slots: 256 }
timeline:
  - { at: 5s, for: 30s, partition: [[0..5], [6..11]] }
  - { at: 70s, for: 30s, partition: [[0..3], [4..7], [8..11]] }
expect: { healMs: 5s }
budget:
  falseSuspects: { mean: 292 }
  moves: { mean: 1090 }
  datagrams: { mean: 10.8 }
  syncs: { mean: 1.5 }
