says: a second cluster with the same name reuses the addresses of killed members
source: gyre
expected: the two clusters never merge (S27)
nodes: 2..8
for: 10s
prelude: { replacements: 4, reuses: 4 }
