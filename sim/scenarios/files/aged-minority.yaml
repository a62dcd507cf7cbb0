says: one of three members is isolated, after four other members have been killed and replaced
source: gyre
expected: no member considers itself in a minority at the start (L15), and the ring recovers as it would in a new cluster
nodes: 3
for: 30s
prelude: { replacements: 4 }
ring: { slots: 64 }
timeline:
  - { at: 2s, for: 15s, isolate: 2 }
