says: 10 of 1,000 members crash at the same time, with 1 % packet loss
source: Rapid, ATC 2018, §7.2
expected: every survivor detects the crashes, the views converge, and no survivor is declared faulty
nodes: 1000
for: 120s
network: { loss: 1% }
timeline:
  - { at: 2s, crash: 0..9 }
expect: { falseDeaths: 0 }
