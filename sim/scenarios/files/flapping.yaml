says: one of 16 is cut off for 3 s, and back for 3 s, again and again for five minutes
source: gyre
expected: at most two verdicts for each of the 30 pairs, then its suspicions last longer
nodes: 16
for: 320s
timeline:
  - { at: 5s..15s, every: 6s, until: 300s, for: 3s, partition: [[0], [1..15]] }
expect: { falseDeaths: 60, healMs: 5s }
budget:
  falseSuspects: { mean: 1030 }
  datagrams: { mean: 9.6 }
  syncs: { mean: 0.3 }
