says: an owner whose clock is 60 s ahead leaves the ring while it is partitioned with a minority of the voters
source: gyre
expected: later owners still have higher terms (R7), although the departing owner creates terms from a minute in the future
nodes: 9
for: 60s
ring: { mode: majority, slots: 32 }
timeline:
  - { at: 1s, step: { nodes: 8, seconds: 60 } }
  - { at: 24s, for: 6s, partition: [[8, 2, 0], [3, 6, 7, 4, 5, 1]] }
  - { at: 25.2s, withdraw: 8 }
