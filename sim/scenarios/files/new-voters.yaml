says: the voters of a ring in mode majority are replaced repeatedly during partitions, stalls, crashes and restarts
source: gyre
expected: at most one member at a time may act as the owner of a slot (R8), and every slot has an owner after the faults (L10)
nodes: 3..8
for: 60s
ring: { mode: majority, slots: 16, drain: 100ms }
swarm:
  faults: 14
  kinds:
    [
      voters,
      voters,
      voters,
      voters,
      partition,
      bridge,
      isolate,
      cut,
      loss,
      bursts,
      delay,
      stall,
      drift,
      kill,
      restart,
      reorder,
      duplicate,
      replay,
    ]
  from: 6s
  until: 50s
  for: 8s
