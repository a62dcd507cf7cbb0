says: tombstones expire after 15 s while processes restart, some of them on a different port
source: gyre
expected: no dead member reappears (S13), and no restarted member is forgotten (S15)
nodes: 3..10
for: 90s
options: { tombstoneMs: 15000 }
swarm:
  faults: 8
  kinds: [crash, kill, restart, port, leave, join, partition, loss, replay]
  from: 2s
  until: 70s
  for: 25s
