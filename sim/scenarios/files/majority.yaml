says: a ring in mode majority suffers all kinds of partitions, one-way packet loss, stalls, crashes and clock drift
source: gyre
expected: at most one member at a time may act as the owner of a slot (R8)
nodes: 2..9
for: 40s
ring: { mode: majority, slots: 32, drain: 500ms }
swarm:
  faults: 6
  kinds:
    [
      partition,
      bridge,
      majorities,
      isolate,
      swizzle,
      cut,
      noudp,
      notcp,
      reject,
      address,
      loss,
      bursts,
      delay,
      stall,
      suspend,
      freeze,
      slow,
      jitter,
      drift,
      step,
      kill,
      crash,
      port,
      restart,
      withdraw,
      reorder,
      duplicate,
      replay,
    ]
  from: 4s
  until: 32s
  for: 12s
