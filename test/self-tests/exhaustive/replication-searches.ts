import { boundsOf, type ReplicationBounds } from '../plants/replication-bounds.js'

const ORDERED = { isOrdered: true }
const PAIR = { ...ORDERED, members: 'ab' }

/**
 * The searches that each value of `--depth` adds. Every change, operation, late message and timer
 * multiplies the number of states, so each search combines only a few of them.
 */
export const REPLICATION_SEARCHES: readonly (readonly ReplicationBounds[])[] = [
  [
    boundsOf('', 'write, write, read', { delays: 1, timers: 1 }),
    boundsOf('crash', 'write, read'),
    boundsOf('crash, crash', 'write'),
    boundsOf('partition', 'write, read', { members: 'ab', timers: 1 }),
  ],
  [
    boundsOf('partition', 'write, read'),
    boundsOf('prefer', 'write, read'),
    boundsOf('crash', 'write', { delays: 1 }),
    boundsOf('crash, crash', 'write, read'),
    boundsOf('crash, start', 'write, read', { members: 'ab' }),
    boundsOf('partition, heal', 'write, read', { members: 'ab' }),
    boundsOf('partition b, crash a', 'write, read', { members: 'ab' }),
    boundsOf('partition b, start c, crash a', 'write', PAIR),
    boundsOf('partition b, crash a, start a, start c', '', PAIR),
  ],
  [
    boundsOf('crash', 'write, read', { delays: 1 }),
    boundsOf('crash', 'write, read', { timers: 1 }),
    boundsOf('partition', 'write', { delays: 1 }),
    boundsOf('partition', 'write', { timers: 1 }),
    boundsOf('partition, crash', 'write'),
    boundsOf('drain', 'write, read', ORDERED),
    boundsOf('drain, crash', 'write, read', { members: 'ab', timers: 1 }),
    boundsOf('crash a, start a, partition b', '', ORDERED),
    boundsOf('partition b, start c, crash a, heal', 'write', { ...PAIR, hasStrangers: true }),
    boundsOf('conceal, partition b, start c, crash a, heal', 'write', PAIR),
    boundsOf('partition b, expire, heal', 'write, read', PAIR),
    boundsOf('partition a, expire, heal', '', ORDERED),
  ],
  [
    boundsOf('crash a, start a', 'write'),
    boundsOf('partition', 'write, write, read'),
    boundsOf('partition', 'write, read', { delays: 1 }),
    boundsOf('crash', 'write, read', { delays: 1, timers: 1 }),
    boundsOf('crash, start', 'write, read', ORDERED),
    boundsOf('partition, heal', 'write, read', ORDERED),
    boundsOf('drain, crash', 'write', ORDERED),
    boundsOf('crash a, start a, crash', 'write', ORDERED),
    boundsOf('prefer c', 'write, write', { ...ORDERED, delays: 1, timers: 1 }),
    boundsOf('prefer c, crash c', 'write', { ...ORDERED, delays: 1 }),
    boundsOf('partition a, crash b, start b', 'write', { ...ORDERED, delays: 1 }),
    boundsOf('partition c, crash b, start b, crash a, heal', '', {
      ...ORDERED,
      hasStrangers: true,
    }),
    boundsOf('partition b, start c, crash a, heal', '', { ...PAIR, timers: 1 }),
  ],
]
