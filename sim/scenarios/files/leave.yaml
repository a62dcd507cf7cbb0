says: one of 32 members leaves gracefully
source: gyre
expected: every member sees the leave, and no member is suspected
nodes: 32
timeline:
  - { at: 2s, leave: random 1 }
expect: { falseSuspects: 0 }
