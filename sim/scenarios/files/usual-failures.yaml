says: in a ring of 32 members with 1 % packet loss, one process is killed and one host crashes
source: gyre
expected: detection time, traffic and slot moves stay within 20 % of their measured baseline
nodes: 32
for: 50s
network: { loss: 1% }
ring: { slots: 256 }
timeline:
  - { at: 5s..10s, kill: random 1 }
  - { at: 25s..30s, crash: random 1 }
expect: { falseDeaths: 0, dualMs: 0ms }
budget:
  detectionMs: { p50: 3.3s, p99: 5s }
  unownedMaxMs: { p50: 3.3s, p99: 5s }
  moves: { mean: 30 }
  bytes: { mean: 960 }
  datagrams: { mean: 8.9 }
  syncs: { mean: 0.1 }
