says: all voters of a ring are replaced, and the former voters then lose power and restart in a partition
source: gyre
expected: the former voters remember that they were replaced, and own no slots (R8)
nodes: 6
for: 45s
ring: { mode: majority, slots: 16, voters: 0..2 }
timeline:
  - { at: 8s, voters: [3, 4, 5] }
  - { at: 13420ms, for: 500ms, power: 0..2 }
  - { at: 14s, for: 20s, partition: [[0, 1, 2], [3, 4, 5]] }
