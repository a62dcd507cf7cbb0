says: the network drops, duplicates, reorders, corrupts, replays and delays packets at the same time
source: gyre
expected: no member is declared faulty
nodes: 16
for: 90s
network:
  { latency: { lognormal: 4ms, sigma: 1 }, loss: 2%, sites: 2, siteLatency: 30ms, asymmetry: 1.5 }
timeline:
  - { at: 2s, for: 70s, duplicate: { rate: 5%, within: 50ms } }
  - { at: 2s, for: 70s, reorder: { rate: 10%, within: 30ms } }
  - { at: 2s, for: 70s, corrupt: { rate: 2% } }
  - { at: 2s, for: 70s, replay: { rate: 1%, within: 30s } }
  - { at: 10s, for: 30s, delay: { ms: 20ms, shape: exponential, from: 0..7 } }
expect: { falseDeaths: 0 }
budget:
  falseSuspects: { p50: 380 }
  bytes: { mean: 390 }
  datagrams: { mean: 10.4 }
