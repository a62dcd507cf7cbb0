says: one or two link or address faults last for about a minute, starting before or after the ring opens
source: gyre
expected: every slot has exactly one owner whenever all members can reach each other (R18)
nodes: 4..8
for: 80s
ring: { slots: 32, participants: 0..3 } # Any other node may be the only link between two halves.
swarm:
  faults: 2
  kinds: [partition, bridge, isolate, cut, noudp, notcp, reject, address]
  from: 0s
  until: 15s
  for: 90s
