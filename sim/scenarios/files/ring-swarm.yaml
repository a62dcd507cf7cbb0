says: a ring in mode available suffers random faults
source: gyre
expected: every slot has exactly one owner after the faults end (L10), and all conflicts are reported
nodes: 12
for: 50s
ring: { mode: available, slots: 128 }
swarm:
  faults: 6
  kinds:
    [
      crash,
      kill,
      restart,
      leave,
      withdraw,
      stall,
      suspend,
      freeze,
      step,
      slow,
      jitter,
      partition,
      bridge,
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
      duplicate,
      reorder,
    ]
  from: 3s
  until: 40s
  for: 12s
