says: a partition heals without a live seed, after 200 members have been killed or have left
source: gyre
expected: the partition heals as quickly as in a new cluster
nodes: 4
for: 45s
seeds: none
prelude: { replacements: 100, leaves: 100 }
timeline:
  - { at: 2s, for: 20s..40s, partition: [[0, 1], [2, 3]] }
expect: { healMs: 15s }
