says: bandwidth is limited to 4 KB per second with small queues for a minute, while several members crash or leave
source: gyre
expected: traffic returns to normal without intervention
nodes: 24
for: 90s
timeline:
  - { at: 5s, for: 60s, limit: { rate: 4000, queue: 4000 } }
  - { at: 10s, crash: 0..3 }
  - { at: 12s, leave: 4..7 }
  - { at: 20s, every: 1s, until: 50s, meta: random 6 }
