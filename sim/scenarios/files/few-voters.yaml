says: a ring with four voters on 4 to 9 nodes suffers random partitions while members join and leave
source: gyre
expected: half of the voters do not form a quorum, and at most one member at a time may act as the owner of a slot (R8)
nodes: 4..9
for: 40s
ring: { mode: majority, slots: 32, voters: random 4, drain: 1s }
swarm:
  faults: 6
  kinds:
    [
      partition,
      bridge,
      isolate,
      cut,
      loss,
      stall,
      drift,
      step,
      crash,
      kill,
      restart,
      withdraw,
      join,
    ]
  from: 4s
  until: 32s
  for: 12s
