says: processes restart with current, stale or lost state, some of them before their failure is detected
source: memberlist issues 311 and 345
expected: every restarted process rejoins with a higher incarnation
nodes: 12
timeline:
  - { at: 3s, crash: [1, 2, 3] }
  - { at: 4s, restart: { nodes: 1, memory: kept } }
  - { at: 5s, restart: { nodes: 2, memory: lost } }
  - { at: 30s, restart: { nodes: 3, memory: stale } }
  - { at: 40s, takeover: { nodes: 4, of: 5 } }
budget:
  detectionMs: { p50: 3.2s }
  datagrams: { mean: 6.4 }
  syncs: { mean: 3.8 }
