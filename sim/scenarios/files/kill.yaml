says: one of 32 processes is killed, and its host closes its connections
source: gyre
expected: every member detects the kill within 0.4 s, and no other member is suspected
nodes: 32
for: 20s
timeline:
  - { at: 2s..4s, kill: random 1 }
expect: { falseSuspects: 0 }
budget:
  detectionMs: { p50: 300ms, p99: 400ms }
  bytes: { mean: 190 }
