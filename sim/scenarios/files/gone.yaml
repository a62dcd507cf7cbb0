says: one of 24 hosts crashes silently, without resetting its connections
source: gyre
expected: every member detects the crash within 3.5 s in half of the runs, and within 5.5 s in 99 % of them
nodes: 24
for: 20s
timeline:
  - { at: 2s..4s, crash: random 1 }
expect: { falseDeaths: 0 }
budget:
  detectionMs: { p50: 3.5s, p99: 5.5s }
