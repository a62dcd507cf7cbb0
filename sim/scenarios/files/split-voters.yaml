says: four voters are partitioned into halves, and each side is asked to change the voters
source: gyre
expected: neither half can change the voters, and at most one member at a time may act as the owner of a slot (R8)
nodes: 8
for: 45s
ring: { mode: majority, slots: 16, voters: 0..3 }
timeline:
  - { at: 6s, for: 20s, partition: [[0, 1, 4, 5], [2, 3, 6, 7]] }
  - { at: 8s, voters: [0, 1, 4] }
  - { at: 9s, voters: [2, 3, 6] }
