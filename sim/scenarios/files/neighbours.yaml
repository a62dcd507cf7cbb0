says: two clusters with different names share a network, and an address moves from one cluster to the other
source: alertmanager issue 1835
expected: the clusters never exchange members
nodes: 12
clusters: 2
start: empty
for: 60s
timeline:
  - { at: 1s, join: 2..11 }
  - { at: 20s, takeover: { nodes: 3, of: 2 } }
  - { at: 21s, every: 5s, meta: [0, 1, 4, 5] }
