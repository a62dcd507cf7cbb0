says: the members of a ring pause for about a second in turn, and are suspected
source: gyre
expected: no member is declared faulty and no slot moves
nodes: 8
for: 40s
ring: { slots: 128 }
timeline:
  - { at: 5s, for: 1s, stall: 0 }
  - { at: 10s, for: 1s, stall: 1 }
  - { at: 15s, for: 1s, stall: 2..4 }
  - { at: 25s, for: 1200ms, stall: random 2 }
expect: { falselyDead: 0, moves: 0 }
sometimes: [refuted in time]
