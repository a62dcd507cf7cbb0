says: all packets from one node to another are dropped, while the other links are healthy
source: gyre
expected: no member is declared faulty
nodes: 10
timeline:
  - { at: 2s, for: 40s, cut: { from: 1, to: 2 } }
expect: { falseDeaths: 0 }
