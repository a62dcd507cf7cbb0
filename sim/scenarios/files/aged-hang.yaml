says: a member hangs after it has been restarted three times
source: gyre
expected: the hang is detected as quickly as in a new cluster
nodes: 4
for: 22s
prelude: { restarts: 3 }
timeline:
  - { at: 2s, for: 19s, stall: 0 }
expect: { hangMs: 5s }
