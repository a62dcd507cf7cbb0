says: one or several hosts lose power while the voters of a ring in mode majority are being replaced
source: gyre
expected: voters remember every promise that they have made, and at most one member at a time may act as the owner of a slot (R8)
nodes: 3..7
for: 60s
ring: { mode: majority, slots: 16, drain: 100ms }
swarm:
  faults: 16
  kinds:
    [
      power,
      power,
      power,
      power,
      voters,
      voters,
      voters,
      voters,
      partition,
      isolate,
      cut,
      loss,
      delay,
      stall,
      kill,
      restart,
      reorder,
    ]
  from: 6s
  until: 50s
  for: 8s
