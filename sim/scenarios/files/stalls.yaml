says: three of 16 members pause from time to time, so that their incoming datagrams are queued
source: Lifeguard, arXiv 1707.00788
expected: a member that resumes sends no burst of datagrams and loses no timer
nodes: 16
for: 90s
timeline:
  - { at: 3s, every: 15s, until: 80s, for: 1s, stall: random 3 }
  - { at: 50s, for: 20s, slow: { nodes: 2, ms: 20ms } }
  - { at: 50s, for: 20s, jitter: { nodes: 3, ms: 80ms } }
expect: { falseDeaths: 0 }
