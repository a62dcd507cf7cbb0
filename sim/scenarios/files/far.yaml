says: two sites of 8 members each have a round-trip time of 80 ms between them, and one member crashes
source: gyre
expected: the latency causes no false suspicion, and the crash is detected as quickly as within one site
nodes: 16
for: 60s
network: { sites: 2, siteLatency: 40ms, latency: { lognormal: 1ms, sigma: 0.5 } }
timeline:
  - { at: 20s, crash: random 1 }
expect: { falseSuspects: 0, falseDeaths: 0 }
budget:
  detectionMs: { p50: 3.8s }
  datagrams: { mean: 5.2 }
