says: 300 nodes suffer four random faults; the cluster has more members than a view comparison has buckets
source: gyre
expected: no safety check fails, and the cluster settles within the time that the protocol options allow
nodes: 300
for: 50s
swarm: { faults: 4, from: 2s, until: 30s, for: 8s }
