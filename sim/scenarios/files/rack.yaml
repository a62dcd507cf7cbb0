says: a third of 63 hosts lose power at the same time, as in a rack failure
source: gyre
expected: every survivor detects the failures within 20 s, and no survivor is declared faulty
nodes: 63
for: 60s
timeline:
  - { at: 5s, crash: 42..62 }
expect: { detectionMs: 20s, falseDeaths: 0 }
