says: gossip rounds are disabled and 20 % of packets are lost, so full syncs must repair the views
source: gyre
expected: every member detects every crash, and the views converge
nodes: 24
for: 90s
options: { fanout: 0, forward: false }
network: { loss: 20% }
timeline:
  - { at: 2s, crash: 0..3 }
  - { at: 30s, meta: 10..20 }
