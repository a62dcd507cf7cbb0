says: 60 of 63 processes are killed at the same time, as after a bad release
source: gyre
expected: the three survivors detect the failures within 8 s, and do not declare each other faulty
nodes: 63
for: 60s
timeline:
  - { at: 5s, kill: 3..62 }
expect: { detectionMs: 8s, falseDeaths: 0 }
budget:
  detectionMs: { p50: 3.5s }
  datagrams: { mean: 8.9 }
  syncs: { mean: 1 }
