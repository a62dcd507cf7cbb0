says: three members are each behind their own NAT
source: RFC 3489
expected: pings keep the NAT mappings open, and no member is declared faulty
nodes: 12
for: 90s
timeline:
  - { at: 5s, for: 60s, nat: { nodes: 1, type: full-cone } }
  - { at: 5s, for: 60s, nat: { nodes: 2, type: restricted } }
  - { at: 5s, for: 60s, nat: { nodes: 3, type: port-restricted } }
expect: { falseDeaths: 0 }
