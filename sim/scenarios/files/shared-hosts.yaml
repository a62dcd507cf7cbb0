says: 12 processes run on 4 hosts; one host crashes, one process is killed, and the crashed processes restart
source: gyre
expected: every failure is detected, and only failed members are declared faulty
nodes: 12
hosts: 4
for: 60s
ring: { slots: 64 }
timeline:
  - { at: 5s, crash: 1 }
  - { at: 20s, kill: 2 }
  - { at: 30s, join: [1, 5, 9] }
expect: { falseDeaths: 0 }
