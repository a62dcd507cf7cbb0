says: members gracefully leave a ring one after another, and some of them rejoin
source: gyre; planned moves are about 1,000 times as frequent as failures (Shard Manager, SOSP 2021)
expected: every slot has exactly one owner except during its handoff, and no member is suspected
nodes: 12
for: 60s
ring: { mode: available, slots: 256 }
timeline:
  - { at: 5s, withdraw: 1 }
  - { at: 12s, withdraw: [2, 3] }
  - { at: 25s, join: 1 }
  - { at: 32s, join: [2, 3] }
  - { at: 45s, withdraw: [0, 4, 5, 6] }
expect: { falseSuspects: 0, falseDeaths: 0, dualMs: 0ms, unownedMaxMs: 500ms }
