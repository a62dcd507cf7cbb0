says: one of 16 members is repeatedly isolated for 3 s and reconnected for 3 s, for five minutes
source: gyre
expected: each of the 30 affected pairs has at most two false failure verdicts, because suspicion timeouts then grow
nodes: 16
for: 320s
timeline:
  - { at: 5s..15s, every: 6s, until: 300s, for: 3s, partition: [[0], [1..15]] }
expect: { falseDeaths: 60, healMs: 5s }
budget:
  falseSuspects: { mean: 1030 }
  datagrams: { mean: 9.6 }
  syncs: { mean: 0.3 }
