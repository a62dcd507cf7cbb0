says: one member of a random deployment dies, and a ring in lease mode fails over
source: gyre
expected: detection and failover meet the formulas of the timing guarantees, and healthy members keep their slots
nodes: 2..32
shape: random
ring: { mode: lease, slots: 16 }
expect: { falseDeaths: 0 }
