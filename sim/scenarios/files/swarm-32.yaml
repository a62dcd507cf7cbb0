# The standard sweep runs this scenario with 200 seeds.
says: 32 nodes suffer eight random faults over two minutes
source: gyre
expected: no safety check fails, and the cluster settles within the time that the protocol options allow
nodes: 32
for: 110s
swarm: { faults: 8, from: 2s, until: 80s, for: 20s }
