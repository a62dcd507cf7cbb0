says: a ring in mode lease, with a single lease store, suffers partitions and stalls
source: gyre
expected: at most one member at a time may act as the owner of a slot (R8)
nodes: 2..8
for: 40s
ring: { mode: lease, slots: 32 }
swarm:
  faults: 6
  kinds:
    [
      store,
      partition,
      isolate,
      cut,
      noudp,
      reject,
      address,
      loss,
      stall,
      suspend,
      freeze,
      step,
      jitter,
      drift,
      kill,
      restart,
      withdraw,
    ]
  from: 3s
  until: 32s
  for: 12s
