says: of 63 processes 60 are killed at once, as by a bad release
source: gyre
expected: the three that are left know within 8 s, and do not suspect each other for long
nodes: 63
for: 60s
timeline:
  - { at: 5s, kill: 3..62 }
expect: { detectionMs: 8s, falseDeaths: 0 }
budget:
  detectionMs: { p50: 3.5s }
  datagrams: { mean: 8.9 }
  syncs: { mean: 1 }
