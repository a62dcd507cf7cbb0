import * as core from '../../lib/membership/core/index.js'
import type { Check } from './check.js'

// These safety checks verify that a node sends and stores only a bounded amount of data, and that
// it tolerates malformed or reordered input.

export const sendLimitsCheck: Check = {
  name: 'S11',
  says: 'no datagram exceeds the MTU, and no rumour is sent more often than its retransmit budget allows',
  frequency: 'second',
  start({ world, report }) {
    // The retransmit limit depends on how many members an engine knows. Corrupted packets can
    // introduce members that do not exist, so the member count can exceed the number of nodes.
    const peakMemberCounts = new Int32Array(world.nodes).fill(world.nodes)
    return {
      booted: (index) => void (peakMemberCounts[index] = world.nodes),
      changed(observer) {
        peakMemberCounts[observer] = Math.max(
          peakMemberCounts[observer],
          world.engine(observer).liveCount,
        )
      },
      sent({ source, target, length }) {
        if (length <= world.protocolOf(source).mtuBytes) return
        report(
          'S11',
          source,
          target,
          `the node sent a datagram of ${length} bytes, which exceeds the MTU`,
        )
      },
      second() {
        if (world.nodes > 256) return
        for (const index of world.running()) {
          const { rumours } = world.engine(index).inside
          // Packet loss raises the retransmit budget by at most a factor of two.
          const formula = world.protocolOf(index).rumourBudget
          const budget = 2 * core.rumourBudget(formula, peakMemberCounts[index])
          for (let member = 0; member < world.nodes && rumours.size > 0; member++) {
            const sends = rumours.sendsOf(member as core.MemberIndex)
            if (sends >= budget)
              report(
                'S11',
                index,
                member,
                `a rumour is still queued although its retransmit budget is exhausted (sent ${sends} times)`,
              )
          }
        }
      },
    }
  },
}

export const malformedDatagramCheck: Check = {
  name: 'S17',
  says: 'a malformed datagram does not change the membership view',
  frequency: 'packet',
  start({ world, report, decoder }) {
    let before = 0
    return {
      arriving: ({ target }) => void (before = world.engine(target).viewLow),
      arrived(datagram) {
        const node = world.engine(datagram.target)
        if (node.viewLow === before || decoder.read(datagram)) return
        report('S17', datagram.target, -1, 'a malformed datagram changed the membership view')
      },
    }
  },
}

export const amplificationCheck: Check = {
  name: 'S18',
  says: 'the response to an unknown sender is at most three times as large as the request',
  frequency: 'packet',
  start({ world, report, decoder }) {
    let unknownSender = -1
    let responseBytes = 0
    return {
      arriving(datagram) {
        const { source, target, bytes } = datagram
        const { table } = world.engine(target)
        const readable = decoder.read(datagram)
        const { fromOffset, fromLength } = decoder.packet
        const known = readable && table.find(bytes, fromOffset, fromLength) !== core.NO_MEMBER
        unknownSender = known ? -1 : source
        responseBytes = 0
      },
      sent({ target, length }) {
        if (target === unknownSender) responseBytes += length
      },
      arrived({ source, target, length }) {
        if (unknownSender >= 0 && responseBytes > 3 * length) {
          report(
            'S18',
            target,
            source,
            `the node sent ${responseBytes} bytes in response to ${length} bytes from an unknown sender`,
          )
        }
        unknownSender = -1
      },
    }
  },
}

/** Maximum number of scheduled events per node. Healthy runs stay far below this limit. */
const MAX_ENTRIES_PER_NODE = 1_000
/**
 * Number of nodes to check per second. Checking the nodes in rotation is sufficient, because a
 * queue that grows without bound will be detected when its node's turn comes.
 */
const NODES_PER_SECOND = 1_000

export const boundedQueuesCheck: Check = {
  name: 'S19',
  says: 'rumour queues, open suspicions and pending timers do not grow without limit',
  frequency: 'second',
  start: ({ world, report }) => ({
    second() {
      const second = Math.floor(world.now / 1_000)
      for (let i = 0; i < Math.min(NODES_PER_SECOND, world.nodes); i++) {
        const index = (second * NODES_PER_SECOND + i) % world.nodes
        if (!world.up(index)) continue
        const { inside, table } = world.engine(index)
        const { rumours, suspicions } = inside
        if (rumours.size > table.size)
          report(
            'S19',
            index,
            -1,
            `${rumours.size} rumours are queued, which is more than one per member`,
          )
        if (suspicions.size > table.size)
          report(
            'S19',
            index,
            -1,
            `${suspicions.size} suspicions are open, which is more than one per member`,
          )
      }
      if (world.waiting > MAX_ENTRIES_PER_NODE * world.nodes) {
        report(
          'S19',
          -1,
          -1,
          `${world.waiting} events are pending in the scheduler, which suggests a timer leak`,
        )
      }
    },
  }),
}

export const stoppedProcessCheck: Check = {
  name: 'S20',
  says: 'a process sends nothing while it is paused or after it has exited',
  frequency: 'packet',
  start: ({ world, report }) => ({
    sent({ source, target }) {
      const { up, stalledUntil } = world.truth
      if (up[source] === 0)
        report('S20', source, target, 'the process sent a datagram after it had exited')
      if (stalledUntil[source] > world.time) {
        report('S20', source, target, 'the process sent a datagram while it was paused')
      }
    },
  }),
}

const noop = (): void => {}

/** An outbox that discards all output. It is used by an engine that only merges member records. */
const NULL_OUTBOX: core.Outbox = {
  send: noop,
  streamPing: noop,
  sync: noop,
  changed: noop,
  superseded: noop,
}

export const mergeOrderCheck: Check = {
  name: 'S16',
  says: 'merging the same member records in any order, or more than once, produces the same view',
  frequency: 'end',
  maxNodes: 64,
  start({ world, report }) {
    let introductions: readonly core.MemberRecord[] = []
    const viewOf = (records: readonly core.MemberRecord[]): string => {
      const protocol = world.protocolOf(0)
      const options = {
        cluster: 'world',
        id: 'reader',
        endpoint: '10.255.0.1:7946' as core.Endpoint,
      }
      const epochSeconds = 2 ** 29
      const fresh = { incarnation: 1, epochSeconds, seed: [1, 2] as const, outbox: NULL_OUTBOX }
      const reader = new core.SwimNode({ protocol, ...options, ...fresh })
      // An engine adds an unknown member only from an alive or suspect record, so introduce every
      // member as alive first.
      reader.learn(0, introductions)
      reader.learn(0, records)
      return `${reader.viewLow} ${reader.viewHigh}`
    }
    return {
      end() {
        const records = world.running().flatMap((index) => {
          const node = world.engine(index)
          const members = Array.from({ length: node.table.bound }, (_, member) => member)
          return members
            .filter((member) => node.table.has(member))
            .map((member) => node.recordOf(member))
        })
        introductions = introductionsOf(records)
        const forwards = viewOf(records)
        const backwards = viewOf(records.toReversed())
        const twice = viewOf([...records, ...records.slice(0, records.length >> 1)])
        if (forwards !== backwards || forwards !== twice) {
          report(
            'S16',
            -1,
            -1,
            'merging the same member records in a different order produced a different view',
          )
        }
      },
    }
  },
}

/**
 * Returns one `alive` record per member. Each record has the lowest incarnation found for that
 * member in `records`.
 */
function introductionsOf(records: readonly core.MemberRecord[]): core.MemberRecord[] {
  const least = new Map<string, core.MemberRecord>()
  for (const record of records) {
    const id = record.id.join()
    const word = core.wordOf(core.incarnationOf(record.word), core.ALIVE) >>> 0
    const known = least.get(id)
    if (known === undefined || word < known.word >>> 0) least.set(id, { ...record, word })
  }
  return [...least.values()]
}
