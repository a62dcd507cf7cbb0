says: three partitions of 2 s each, as in a switch failover, isolate one member, then halves, then thirds of the cluster
source: gyre
expected: no member is declared faulty
nodes: 32
for: 80s
timeline:
  - { at: 5s, for: 2s, partition: [[0], [1..31]] }
  - { at: 25s, for: 2s, partition: [[0..15], [16..31]] }
  - { at: 50s, for: 2s, partition: [[0..9], [10..20], [21..31]] }
expect: { falseDeaths: 0 }
