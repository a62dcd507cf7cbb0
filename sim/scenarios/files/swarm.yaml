# The seed selects the number of nodes and the kinds and times of the faults, so a sweep covers many combinations.
says: 2 to 9 nodes suffer six random faults, and the survivors must then settle
source: swarm testing, Groce et al., ISSTA 2012
expected: no safety check fails, and the cluster settles within the time that the protocol options allow
nodes: 2..9
for: 60s
swarm: { faults: 6, from: 2s, until: 40s, for: 15s }
sometimes:
  - relay saved
  - refuted in time
  - revived too late
  - fully confirmed
  - health stretched
  - two accusers
  - sync repaired
