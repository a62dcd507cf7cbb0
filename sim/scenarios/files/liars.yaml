says: datagrams are truncated or corrupted, and no checksum detects it
source: gyre
expected: no exception is thrown, all queues stay bounded, and responses to unknown senders stay small (S18)
nodes: 10
timeline:
  - { at: 2s, for: 50s, corrupt: { rate: 20%, checksum: none } }
  - { at: 2s, for: 50s, truncate: { rate: 10% } }
