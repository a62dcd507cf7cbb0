says: one of two processes is killed
source: gyre
expected: the survivor detects the kill within 0.8 s, which is slower than in larger clusters because no third member can confirm it
nodes: 2
for: 20s
timeline:
  - { at: 2s..4s, kill: random 1 }
budget:
  detectionMs: { p50: 700ms, p99: 800ms }
