says: twelve members are killed in turn, 3 s apart, and each restarts 200 ms to 2 s later
source: gyre
expected: every member rejoins, and no running member is declared faulty
nodes: 12
for: 60s
ring: { slots: 64 }
timeline:
  - { at: 3s, each: 0..11, every: 3s, kill }
  - { at: 3.2s..5s, each: 0..11, every: 3s, join }
expect: { falseDeaths: 0 }
