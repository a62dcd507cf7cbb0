says: one of 32 processes hangs while its host still accepts connections
source: gyre
expected: the hang is detected within 4.4 s in half of the runs, and no other member is declared faulty
nodes: 32
for: 20s
timeline:
  - { at: 2s..4s, for: 14s, stall: random 1 }
expect: { falselyDead: 1 }
budget:
  hangMs: { p50: 4.4s, p99: 6s }
