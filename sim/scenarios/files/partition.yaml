says: the cluster is split in half until both sides have settled, and then the partition heals
source: Alquraan et al., OSDI 2018
expected: the views converge within the reconnect interval plus 2 s
nodes: 16
for: 200s
timeline:
  - { at: 2s, until: settled, partition: [[0..7], [8..15]] }
expect: { healMs: 12s }
