says: a ring with 25 voters, of which five vote on each slot, suffers partitions, stalls and restarts
source: gyre
expected: at most one member at a time may act as the owner of a slot (R8)
nodes: 25
for: 50s
ring: { mode: majority, slots: 32 }
swarm:
  { faults: 4, kinds: [partition, isolate, kill, restart, stall], from: 4s, until: 35s, for: 12s }
