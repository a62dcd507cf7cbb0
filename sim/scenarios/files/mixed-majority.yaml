# The other ring sweeps each concentrate on some kinds of faults. In this sweep, any kinds can meet.
says: a ring in mode majority suffers random process and network faults in any combination
source: gyre
expected: no safety check fails, and every slot has exactly one owner after the faults if a quorum remains (L10)
nodes: 2..6
for: 40s
ring: { mode: majority, slots: 16 }
swarm:
  faults: 6
  kinds:
    [
      crash,
      kill,
      refuse,
      address,
      restart,
      power,
      port,
      join,
      withdraw,
      leave,
      meta,
      stall,
      suspend,
      freeze,
      slow,
      cpu,
      jitter,
      drift,
      step,
      partition,
      bridge,
      majorities,
      isolate,
      nat,
      swizzle,
      cut,
      noudp,
      notcp,
      reject,
      loss,
      bursts,
      delay,
      duplicate,
      reorder,
      replay,
      corrupt,
      limit,
      voters,
    ]
  from: 3s
  until: 32s
  for: 12s
