/**
 * The questions that the benchmarks page answers, in display order. The answer is the first table of a
 * benchmark, or of one `part` of it. bench/RESULTS.md has all other tables, so each figure appears once.
 * `note` contains what a reader needs to compare the figures fairly, and `peers` lists the npm packages
 * whose versions are shown.
 */
export const QUESTIONS = [
  {
    heading: 'How quickly is a crash detected?',
    benchmark: 'agents',
    note: `![Bar chart of the median time to detect a killed process](../pictures/crash-detection.svg)

gyre detects a killed process quickly because the kernel closes the process's connections. A lost host provides no such evidence, and
[takes longer](#can-a-lost-host-be-detected-sooner).`,
  },
  {
    heading: 'What does an idle member cost?',
    benchmark: 'idle',
    note: `An embedded member is a Node.js program that only calls \`joinCluster\`. Idle CPU time varies between runs by more than the difference between these systems.`,
  },
  {
    heading: 'How long does a call wait during a deploy or a failure?',
    benchmark: 'entities',
    part: 'deploys',
    note: 'The entities use the memory store.',
  },
  {
    heading: 'How fast are requests between members?',
    benchmark: 'forward',
    peers: ['moleculer', 'zeromq', '@grpc/grpc-js', 'nats'],
    note: `The libraries do different amounts of work. gyre looks up the owner of a key and sends bytes. Moleculer picks any node that offers the service and sends JSON.
ZeroMQ and gRPC send to a fixed address, and NATS sends everything through a server. The plain socket has no routing and no timeouts.`,
  },
  {
    heading: 'How fast is the memory store?',
    benchmark: 'entities',
    part: 'steady',
    peers: ['redlock'],
    note: `With redlock, each call locks, reads, writes and unlocks a key on one Redis server without persistence. Many callers favour gyre, because its batches are larger.`,
  },
  {
    heading: 'What does a write cost with equal safety?',
    benchmark: 'safety',
    part: 'writes',
    peers: ['redlock'],
    note: `The memory store keeps two copies, so the rows with a replica are the fair comparison. The peer's other rows keep one copy. The second row shows the cost of a
[small young generation](../guides/capacity.md#size-the-memory).`,
  },
  {
    heading: 'What does a job cost with equal safety?',
    benchmark: 'safety',
    part: 'jobs',
    note: `gyre deletes a finished job when its receipt expires after ten minutes. Until then, the receipts occupy the heaps of the hosts. The last column shows their total
size in the cluster. Like BullMQ without a replica, gyre on Redis keeps one copy.`,
  },
  {
    heading: 'How do entities on PostgreSQL compare with plain SQL?',
    benchmark: 'postgres',
    part: 'calls',
    peers: ['pg'],
    note: `The server flushes every commit, and the CPU time includes the server. A lone call costs more than one plain statement, because the call usually crosses to another process first.`,
  },
  {
    heading: 'How do tasks compare with job queues on PostgreSQL?',
    benchmark: 'postgres',
    part: 'jobs',
    peers: ['pg-boss', 'graphile-worker'],
  },
  {
    heading: 'How do tasks compare with BullMQ?',
    benchmark: 'tasks',
    part: 'bullmq',
    note: `BullMQ also has priorities and dependencies between jobs, [which gyre lacks](../comparison.md#job-queues). The tuned BullMQ has locks of 1 s instead of 30 s.`,
  },
  {
    heading: 'How do costs grow with the number of hosts?',
    benchmark: 'growth',
    note: `These are counts from the simulator. [Many hosts](limits.md#many-hosts) explains the costs that grow.`,
  },
  {
    heading: 'What happens under overload?',
    benchmark: 'overload',
    note: `![Line charts of the successful calls and their latency against the offered load](../pictures/overload.svg)

The calls that do not succeed fail with \`DEADLINE\` by default, and with \`BUSY\` under [\`maxWaitMs\`](../guides/capacity.md#limit-the-wait).`,
  },
  {
    heading: 'What does load balancing gain?',
    benchmark: 'balance',
    note: `The latency covers only the requests that succeeded. Without balancing, it therefore omits those that timed out on the overloaded member.`,
  },
]
