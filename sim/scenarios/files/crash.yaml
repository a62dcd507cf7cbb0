says: one of 32 members crashes
source: SWIM, DSN 2002
expected: every member detects the crash within 12 s, and no other member is declared faulty
nodes: 32
timeline:
  - { at: 2s, crash: random 1 }
expect: { detectionMs: 12s, falseDeaths: 0 }
