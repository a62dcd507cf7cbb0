/**
 * The questions that the benchmarks page answers, in display order. The answer is the first table of a
 * benchmark, or of one `part` of it.
 * `note` contains what a reader needs to compare the figures fairly, and `peers` lists the npm packages
 * whose versions are shown.
 */
export const QUESTIONS = [
  {
    heading: 'How quickly is a crash detected?',
    benchmark: 'agents',
    note: `![Bar chart of the median time to detect a killed process](../pictures/crash-detection.svg)

gyre detects a killed process quickly because the kernel closes the process's connections. A lost host provides no such evidence, and
[takes longer](#how-quickly-is-a-lost-host-detected).`,
  },
  {
    heading: 'How quickly is a lost host detected?',
    benchmark: 'lost-host',
  },
  {
    heading: 'How fast are requests between members?',
    benchmark: 'forward',
    peers: ['moleculer', 'zeromq', '@grpc/grpc-js', 'nats'],
    note: `The libraries do different amounts of work. gyre looks up the owner of a key and sends bytes. Moleculer picks any node that offers the service and sends JSON.
ZeroMQ and gRPC send to a fixed address, and NATS sends everything through a server. The plain socket has no routing and no timeouts.

With \`keys\`, gyre's requests use [TLS](../internals/protocol.md#tls-between-members). A single request is slower than with Moleculer.
Over a custom \`transport\`, each message is encrypted separately, which is slower.`,
  },
  {
    heading: 'What does a write cost?',
    benchmark: 'safety',
    part: 'writes',
    peers: ['redlock'],
    note: `The memory store encrypts its traffic, and confirms a write once a second process has it. With the alternative, each call locks a key with redlock, reads and writes the key in Redis, and unlocks it.
Redis is equally safe with TLS, a replica and \`WAIT\`. By default, it keeps one copy and encrypts nothing. The CPU time includes the Redis servers, and a ratio above 1 means that gyre needs more.`,
  },
  {
    heading: 'What does a job cost?',
    benchmark: 'safety',
    part: 'jobs',
    note: `The queue has a backlog on 100 keys, and keeps the order of each key, whereas BullMQ and tasks keep no order. The first two rows have equal encryption, copies and acknowledgements.
On Redis, gyre uses the same single, unencrypted server as BullMQ with its defaults. The CPU time includes the Redis servers and the deletion of the job.
A task that destroys its entity, and a job with a new key, leave a [receipt](entity-records.md#receipts) for ten minutes, whose deletion counts too.

Each system is idle for about ten seconds before each of its rounds, so the figures describe bursts.`,
  },
  {
    heading: 'What does a job cost on PostgreSQL?',
    benchmark: 'postgres',
    part: 'jobs',
    peers: ['pg-boss', 'graphile-worker'],
    note: `All systems use the same server, which flushes every commit. The first two rows have a backlog on 100 keys, and keep the order of each key.
The CPU time includes the server and the deletion of the job.`,
  },
]

/** The questions that bench/RESULTS.md answers. */
export const FURTHER_QUESTIONS = [
  {
    heading: 'What does an idle member cost?',
    benchmark: 'idle',
    note: `An embedded member is a Node.js program that only calls \`joinCluster\`. Resident memory includes the program's binary, which the processes of a host share.
Private memory is what each further process adds. gyre probes twice as often as memberlist, but [one ping tests both partners](../docs/internals/protocol.md#probing-in-pairs).

An embedded member uses more CPU time in its first minute, because V8 runs two full garbage collections to shrink the heap after startup. That cost occurs once, so the second row shows the steady cost.`,
  },
  {
    heading: 'What does an idle entity type cost?',
    benchmark: 'entities',
    part: 'types',
    note: 'The types use the memory store. On a database, each type also polls for due work once per second.',
  },
  {
    heading: 'How long does a call wait during a deploy or a failure?',
    benchmark: 'entities',
    part: 'deploys',
    note: 'The entities use the memory store.',
  },
  {
    heading: 'How quickly is a lost zone detected?',
    benchmark: 'lost-zone',
  },
  {
    heading: 'What does a fleet cost?',
    benchmark: 'fleet',
    part: 'medium',
    note: `The simulator runs a whole service with \`keys\`, three zones, workers, carried state and requests. In a rollout, a slot moves about twice, because it can go to an old member, or to a new
member before its final owner has started. The slots of a lost zone restart empty, because carried state has no backup.
They wait until their owner is declared faulty. [Many hosts](../docs/reference/limits.md#many-hosts) explains the costs that grow.`,
  },
  {
    heading: 'What changes in the largest fleet?',
    benchmark: 'fleet',
    part: 'large',
    note: 'This is the largest whole service that has been tested. To measure it, add `-- --set parts=large` to the command.',
  },
  {
    heading: 'How long does a write take?',
    benchmark: 'entities',
    part: 'steady',
    peers: ['redlock'],
    note: `In this table, Redis has no replica. gyre is slower than unencrypted redlock at a steady rate, because hardly any messages then share a socket write, and after an idle period.
Loopback hides round trips, of which an entity write needs at most two and redlock needs four.`,
  },
  {
    heading: 'How fast is the memory store across a network?',
    benchmark: 'delayed-writes',
    peers: ['redlock'],
    note: `Loopback hides round trips. An entity write needs at most two, to the owner and to its backup. Redlock needs four, and \`WATCH\` with \`MULTI\` needs two. A Lua script needs one, which is the floor,
but its logic must run inside Redis. The Redis server has no encryption, persistence or replica. All processes and the relay that delays the packets share two cores, so CPU time also limits the rows with 63 callers.`,
  },
  {
    heading: 'How do entities on PostgreSQL compare with plain SQL?',
    benchmark: 'postgres',
    part: 'calls',
    peers: ['pg'],
    note: `The database flushes every commit, and its CPU time is included. A single call costs more than a plain statement, because the call usually travels to the entity's owner first.`,
  },
  {
    heading: 'Which bugs do random faults find?',
    benchmark: 'service-bugs',
    note: `Each seed runs the [service mix](../docs/guides/simulator.md#test-against-random-faults) with glitches. A dagger marks the bugs on which
the mix was tuned. The bugs are planted in small services, so the results do not predict how many real bugs a sweep finds. The machine was busy, so the CPU times are approximate.`,
  },
]
