says: members crash, rejoin and leave a ring of 4,096 slots, whose ownership claims span many datagrams
source: gyre
expected: a member that rejoins learns every claim, and every slot has exactly one owner (L10)
nodes: 5
for: 40s
ring: { slots: 4096 }
timeline:
  - { at: 5s, kill: [0] }
  - { at: 12s, join: [0] }
  - { at: 20s, withdraw: [1] }
expect: { dualMs: 0ms }
