import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { MESSAGE_INCIDENTS } from '../../../../sim/simulate/world/glitches.js'
import { INCIDENTS } from '../../../../sim/simulate/world/service-mix.js'
import { simulationFaults } from '../../../../sim/simulate/world/simulation-faults.js'
import { entryOf, running } from '../../exec/programs.js'

const SEEDS = Array.from({ length: 40 }, (_, i) => i + 1)
const EXITS = ['kill', 'crash', 'deploy', 'outage']
const allBut = (...names) =>
  [...Object.keys(INCIDENTS), ...MESSAGE_INCIDENTS].filter((name) => !names.includes(name))

function faultsOf(swarm, options = {}) {
  const all = { nodes: 3, program() {}, swarm: { mix: 'service', ...swarm }, ...options }
  return SEEDS.flatMap((seed) => simulationFaults(all, seed))
}

const kindsOf = (faults) => [...new Set(faults.map(({ kind }) => kind))].toSorted().join(' ')

/** Runs nodes that write to the store, and describes the nodes during and after the faults. */
function observe(options) {
  const starts = [0, 0, 0]
  function program(node) {
    starts[node.index]++
    node.disk.set('starts', (node.disk.get('starts') ?? 0) + 1)
    setInterval(() => node.store.set('k', 1).catch(() => {}), 1_000)
  }
  return simulate({ nodes: 3, program, ...options }, async (world) => {
    const down = () => [0, 1, 2].filter((node) => !world.processAt(node).alive).length
    let maxDown = 0
    setInterval(() => (maxDown = Math.max(maxDown, down())), 5)
    await world.healed()
    const nodes = [0, 1, 2].map((node) => world.node(node))
    const isHealed =
      down() === 0 &&
      nodes.every(({ disk }, i) => disk.get('starts') === starts[i]) &&
      nodes.every((node) => node.now() === nodes[0].now())
    return { maxDown, isHealed }
  })
}

t.test('after healed(), every process runs with its disk and a correct clock', async (t) => {
  for (const seed of SEEDS.slice(0, 12)) {
    const swarm = { mix: 'service', faults: 10, glitches: seed % 2 === 0 }
    t.match(await observe({ seed, swarm, durationMs: 1_500 * seed }), { isHealed: true })
  }
})

t.test('without outages, only one process is down at a time', async (t) => {
  const maxDown = async (seed, ...names) =>
    (
      await observe({
        seed,
        swarm: { mix: 'service', glitches: seed % 2 === 0, without: allBut(...names) },
      })
    ).maxDown
  for (const seed of SEEDS.slice(0, 6)) t.equal(await maxDown(seed, 'kill', 'crash', 'deploy'), 1)
  t.equal(await maxDown(1, 'outage'), 3)
})

t.test('every fault of the mix can be written in a plan', async (t) => {
  for (const nodes of [1, 2, 3, 8]) {
    const faults = faultsOf({ glitches: true }, { nodes })
    const written = JSON.stringify(faults)
    t.equal(
      JSON.stringify(simulationFaults({ nodes, program() {}, faults: JSON.parse(written) }, 1)),
      written,
    )
  }
})

t.test('the mix omits what is excluded or impossible', async (t) => {
  t.equal(
    kindsOf(faultsOf({})),
    'bridge crash cut deploy isolate kill late partition reject stall step store unanswered',
  )
  t.equal(
    kindsOf(faultsOf({ without: EXITS }, { nodes: 1, program: undefined })),
    'late stall step store unanswered',
  )
  t.equal(kindsOf(faultsOf({ without: allBut('pause') })), 'stall')
  t.same(faultsOf({ without: allBut() }), [])
})

t.test('glitches are added to the faults of a seed, and are brief', async (t) => {
  const isAimedGlitch = ({ kind, trigger }) => kind === 'fragment' && trigger.on === 'work'
  const texts = (swarm) =>
    faultsOf(swarm).flatMap((fault) => (isAimedGlitch(fault) ? [] : JSON.stringify(fault)))
  const glitches = faultsOf({ faults: 0, glitches: true })
  t.same(
    texts({ glitches: true }).toSorted(),
    [...texts({}), ...texts({ faults: 0, glitches: true })].toSorted(),
  )
  t.equal(kindsOf(glitches), 'crash fragment kill late refuse stall store unanswered')
  t.ok(Math.abs(glitches.length / SEEDS.length - 25) < 5, 'a seed has about 25 glitches')
  t.ok(
    glitches.every(({ atMs, trigger, with: given, forMs = given.down }) => {
      return forMs >= 1 && forMs <= 3_000 && atMs + trigger.withinMs + forMs <= 55_000
    }),
  )
})

t.test('glitches omit what is excluded or impossible', async (t) => {
  const only = (...names) => faultsOf({ faults: 0, glitches: true, without: allBut(...names) })
  const endsOf = (faults) => [...new Set(faults.flatMap((one) => one.with?.end ?? []))].toSorted()
  t.equal(kindsOf(only('pause', 'deploy')), 'stall')
  t.same(endsOf(only('split-message', 'late-write', 'lost-response')), ['rest'])
  t.same(endsOf(only('partial-message', 'late-write', 'lost-response')), ['close', 'reset'])
  t.same(only('split-message', 'partial-message'), [])
  t.equal(
    kindsOf(
      faultsOf({ faults: 0, glitches: true, without: EXITS }, { nodes: 1, program: undefined }),
    ),
    'fragment late stall store unanswered',
  )
})

const aimedOf = (swarm, options) =>
  faultsOf(swarm, options).filter(({ trigger }) => trigger?.on === 'work')
const durationOf = ({ forMs, with: given }) => forMs ?? given.down

t.test(
  'aimed faults respect the exclusions, a given count and the end of the faults',
  async (t) => {
    t.equal(kindsOf(aimedOf({})), 'crash isolate kill late stall')
    t.equal(kindsOf(aimedOf({ glitches: true })), 'crash fragment isolate kill late stall')
    t.notMatch(kindsOf(aimedOf({ glitches: true, without: ['lost-response'] })), 'fragment')
    t.equal(kindsOf(aimedOf({ without: ['kill', 'crash', 'late-write'] })), 'isolate stall')
    t.equal(kindsOf(aimedOf({ without: ['partition', 'pause'] })), 'crash kill late')
    t.equal(kindsOf(aimedOf({}, { nodes: 1 })), 'crash kill late stall')
    t.same(aimedOf({ faults: 10 }), [])
    for (const durationMs of [3_000, 20_000, 60_000, 180_000]) {
      const endOf = (fault) => fault.atMs + fault.trigger.withinMs + durationOf(fault)
      t.ok(Math.max(...aimedOf({}, { durationMs }).map(endOf)) < durationMs)
    }
  },
)

t.test('an aimed fault outlasts hangMs, unless the test limits faults or outages', async (t) => {
  const longest = (swarm) => Math.max(...aimedOf(swarm).map(durationOf))
  t.ok(longest({}) > 30_000)
  t.ok(longest({ forMs: 20_000 }) <= 20_500)
  t.ok(longest({ forMs: 100 }) <= 600)
  t.ok(longest({ without: ['outage'] }) <= 20_500)
})

t.test('aimed faults keep to the given window', async (t) => {
  const aimed = aimedOf({ untilMs: 20_000 })
  t.ok(aimed.every(({ atMs, trigger }) => atMs + trigger.withinMs <= 23_000))
  t.ok(Math.max(...aimed.map(durationOf)) <= 20_500)
})

t.test('without outages, aimed pauses and partitions displace other faults too', async (t) => {
  const silences = aimedOf({ without: ['outage', 'deploy'], glitches: true }).filter(({ kind }) =>
    ['stall', 'isolate'].includes(kind),
  )
  t.ok(silences.length > SEEDS.length / 2, `${silences.length} faults`)
})

t.test('without outages, no exit overlaps an aimed pause or partition', async (t) => {
  const options = { nodes: 3, program() {}, swarm: { mix: 'service', without: ['outage'] } }
  const pairs = SEEDS.flatMap((seed) => {
    const absences = simulationFaults(options, seed).filter(
      ({ kind, trigger }) => /kill|crash/.test(kind) || (trigger?.on === 'work' && kind !== 'late'),
    )
    return absences.slice(1).map((next, i) => [absences[i], next])
  })
  t.match(kindsOf(pairs.flat()), /isolate kill stall/)
  t.ok(
    pairs.every(
      ([one, next]) => one.atMs + (one.trigger?.withinMs ?? 0) + durationOf(one) < next.atMs,
    ),
  )
})

t.test('without outages, no aimed exit meets a long random partition', async (t) => {
  const options = { nodes: 3, program() {}, swarm: { mix: 'service', without: ['outage'] } }
  const pairs = SEEDS.flatMap((seed) => {
    const faults = simulationFaults(options, seed)
    const exits = faults.filter(({ trigger, with: given }) => trigger?.on === 'work' && given?.down)
    const partitions = faults.filter(({ kind, forMs }) => kind === 'partition' && forMs > 3_000)
    return exits.flatMap((exit) => partitions.map((partition) => [exit, partition]))
  })
  t.ok(pairs.length > 0)
  t.ok(pairs.every(([exit, { atMs, forMs }]) => exit.atMs < atMs || exit.atMs > atMs + forMs))
})

t.test('some seeds keep every process, so that no restart hides a stale cache', async (t) => {
  const options = { nodes: 3, program() {}, swarm: { mix: 'service' } }
  const plans = SEEDS.map((seed) => kindsOf(simulationFaults(options, seed)))
  t.ok(plans.some((kinds) => !/kill|crash|deploy|stall|isolate|partition/.test(kinds)))
})

t.test('the mix follows the given number, window and duration', async (t) => {
  const faults = faultsOf({ faults: 2, fromMs: 20_000, untilMs: 21_000, forMs: 100 })
  t.equal(faults.length, 2 * SEEDS.length)
  t.ok(faults.every(({ atMs }) => atMs >= 20_000 && atMs < 21_000))
  t.ok(
    faults.every(({ kind, atMs, forMs = 0 }) =>
      kind === 'deploy' ? atMs + forMs === 60_000 : forMs <= 600,
    ),
  )
})

t.test('invalid options of the mix are rejected', async (t) => {
  t.throws(() => faultsOf({ mix: 'services' }), /swarm.mix: expected one of protocol, service/)
  t.throws(() => faultsOf({ kinds: ['kill'] }), /exclude incidents with swarm.without/)
  t.throws(() => faultsOf({ without: 'outage' }), /expected an array/)
  t.throws(() => faultsOf({ without: ['stall'] }), /expected one of kill, .*got 'stall'/)
  t.throws(() => faultsOf({ mix: undefined, without: [] }), /add mix: 'service'/)
  t.throws(() => faultsOf({ mix: undefined, glitches: true }), /glitches applies only to the/)
  t.throws(() => faultsOf({ glitches: 40 }), /swarm.glitches: expected a boolean/)
  t.throws(() => faultsOf({ forMs: '5s' }), /swarm.forMs: expected a non-negative number/)
})

t.test(
  'a rolling update waits for a dead node, and healed() waits for a replacement',
  async (t) => {
    const starts = []
    const faults = [
      { kind: 'kill', atMs: 1_000, nodes: [2], with: { down: 1_500 } },
      { kind: 'deploy', atMs: 2_000, forMs: 4_500, nodes: [1, 0, 2], with: { gap: 2_000 } },
    ]
    const program = (node) => starts.push([node.index, Math.round(performance.now())])
    await simulate({ nodes: 3, program, faults, durationMs: 6_500 }, async (world) => {
      await world.healed()
      t.equal(starts.slice(3).join(' '), '2,2500 1,4000 0,7000')
      await world.sleep(60_000)
      t.equal(starts.length, 6, 'no process is replaced afterwards')
    })
  },
)

t.test('a member without an entry file leaves gracefully in a rolling update', async (t) => {
  const clusters = []
  const program = async (node) => clusters.push(await node.join())
  const faults = [{ kind: 'deploy', atMs: 1_000, nodes: [0] }]
  await simulate({ nodes: 1, program, faults, durationMs: 1_500 }, async (world) => {
    await world.healed()
    await world.sleep(100)
    t.same(
      clusters.map(({ closed }) => closed),
      [true, false],
    )
  })
})

t.test(
  'a rolling update gives a slow shutdown its grace period, even beyond durationMs',
  async (t) => {
    const faults = [{ kind: 'deploy', atMs: 2_000, nodes: [0] }]
    for (const [shutdownMs, healedSeconds] of [
      [10_000, 13],
      [99_000, 33],
    ]) {
      const code = `setInterval(() => {}, 9_000)
      process.on('SIGTERM', () => setTimeout(process.exit, ${shutdownMs}))`
      const main = (world) =>
        world.healed().then(() => [Math.round(world.now / 1_000), world.processAt(0).alive])
      t.same(await running(t, { 'main.cjs': code }, main, { faults, durationMs: 3_000 }), [
        healedSeconds,
        true,
      ])
    }
  },
)

t.test('a rolling update skips a script that has finished', async (t) => {
  const entry = entryOf(t, {
    'main.cjs': `if (process.env.HOSTNAME !== 'node-1') setInterval(() => {}, 9_000)`,
  })
  const starts = []
  function program(node) {
    starts.push(node.index)
    node.exec(entry)
  }
  const faults = [{ kind: 'deploy', atMs: 1_000, nodes: [0, 1, 2] }]
  await simulate({ nodes: 3, program, faults }, (world) => world.healed())
  t.same(starts.slice(3), [0, 2])
})

t.test('deploys are not halved if no aimed fault can replace them', async (t) => {
  const countOf = (name) => faultsOf({ without: [...allBut(name)] }).length
  t.ok(countOf('outage') > 0.9 * countOf('clock-step'))
})

t.test('an aimed fault displaces no deploy', async (t) => {
  const swarm = { mix: 'service', without: allBut('deploy', 'kill') }
  const { length } = SEEDS.filter((seed) =>
    kindsOf(simulationFaults({ nodes: 3, program() {}, swarm }, seed)).includes('deploy'),
  )
  t.ok(length >= 0.8 * SEEDS.length, `${length} seeds`)
})

t.test('no fault is aimed if the faults may start only after the run', async (t) => {
  const faults = faultsOf({ fromMs: 59_000, untilMs: 59_500 }, { durationMs: 60_000 })
  t.same(
    faults.filter(({ trigger }) => trigger?.on === 'work'),
    [],
  )
})
