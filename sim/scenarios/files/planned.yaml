says: members gracefully leave and rejoin a ring at random times, without any failure
source: gyre
expected: every slot has exactly one owner except during its handoff
nodes: 3..7
for: 60s
ring: { slots: 128 }
swarm: { faults: 10, kinds: [withdraw, join], from: 2s, until: 55s }
expect: { falseSuspects: 0, unownedMaxMs: 0ms, dualMs: 0ms }
