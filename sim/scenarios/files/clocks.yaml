says: six clocks drift by 200 ppm, one runs 10 % slow, and some wall clocks jump by an hour
source: gyre
expected: no member is suspected
nodes: 12
timeline:
  - { at: 2s, drift: { nodes: 0..5, ppm: 200 } }
  - { at: 2s, drift: { nodes: 6, ppm: -100000 } }
  - { at: 10s, step: { nodes: random 3, seconds: 3600 } }
  - { at: 20s, step: { nodes: random 3, seconds: -3600 } }
expect: { falseSuspects: 0 }
