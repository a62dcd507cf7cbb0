says: one of 8 members is isolated for 30 s and then reconnected
source: gyre
expected: the isolated member and the rest declare each other faulty (14 verdicts), but the rest keep each other alive (S25)
nodes: 8
for: 60s
timeline:
  - { at: 5s, for: 30s, partition: [[0], [1..7]] }
expect: { falseDeaths: 14, healMs: 5s }
