says: one of three members is cut off after four members have been killed and replaced
source: gyre
expected: no member starts in a minority (L15), and the ring heals as a new one does
nodes: 3
for: 30s
prelude: { replacements: 4 }
ring: { slots: 64 }
timeline:
  - { at: 2s, for: 15s, isolate: 2 }
