import t from 'tap'
import { Deployment } from '../../entities/deployment.js'

/** The behaviour of a cluster that correctly withholds a newcomer with another store. */
const CORRECT = {
  store: 'database',
  isReady: false,
  owned: [] as number[],
  isAlone: false,
  hangs: 0,
  faults: ['RING_MISMATCH'],
  acceptsWrites: true,
}

/** Deploys a newcomer that behaves as given, and returns the first violation or the verdict. */
async function deploy(changes: Partial<typeof CORRECT>): Promise<string> {
  const { store, isReady, owned, isAlone, hangs, faults, acceptsWrites } = {
    ...CORRECT,
    ...changes,
  }
  const violations: string[] = []
  let probe: (() => void) | undefined
  const world = {
    now: 0,
    after: (_: number, callback: () => void) => ((probe = callback), () => {}),
    sleep: async (ms: number) => ((world.now += ms), probe?.()),
    fail: ({ message }: Error) => violations.push(message),
  }
  const revision = { store: store === 'memory' ? 'database' : 'memory' }
  const node = { run: (work: () => unknown) => work() }
  const members: object[] = [
    { node, revision, faults: new Set(), cluster: { readiness: () => ({ ready: true }) } },
  ]
  const service = {
    revision,
    members,
    processes: members,
    serving: [],
    wanted: new Set([0]),
    views: { hasView: true, isOutsider: () => false },
    losses: { isExcused: false },
    disturbances: { countHangs: () => hangs },
    workload: { writeAll: async () => acceptsWrites, failures: ['DEADLINE'] },
  }
  const grow = async () =>
    members.push({
      node,
      revision: service.revision,
      faults: new Set(faults),
      cluster: { id: 'new', readiness: () => ({ ready: isReady, reason: 'another store' }) },
      journals: { ring: { owned, peers: { members: [{ isSelf: isAlone }] } } },
    })
  const events = { grow, roll: async () => {} }
  const deployment = new Deployment(world as never, service as never, events as never, {} as never)
  await deployment.run('other store', Promise.resolve()).catch(world.fail)
  return violations[0] ?? (service.losses.isExcused ? 'excused' : 'passed')
}

t.test('an incompatible member must neither be ready nor own slots', async (t) => {
  t.equal(await deploy({}), 'passed')
  t.match(await deploy({ isReady: true }), '"new" is ready, although')
  t.match(await deploy({ owned: [0] }), '"new" owns slots, although')
})

t.test(
  'an incompatible member must report its mismatch, and must not cause an outage',
  async (t) => {
    t.match(await deploy({ faults: [] }), '"new" does not report its mismatch')
    t.match(
      await deploy({ acceptsWrites: false }),
      'calls fail beside an incompatible member: DEADLINE',
    )
  },
)

t.test(
  'an incompatible member with a database may serve only if a fault isolates it',
  async (t) => {
    t.equal(await deploy({ isReady: true, isAlone: true, hangs: 1 }), 'excused')
    t.match(await deploy({ isReady: true, isAlone: true }), '"new" is ready')
    t.match(await deploy({ isReady: true, hangs: 1 }), '"new" is ready')
  },
)

t.test('an isolated member with a memory store may own slots, but must not be ready', async (t) => {
  const isolated = { store: 'memory', isAlone: true, hangs: 1, owned: [0] }
  t.equal(await deploy(isolated), 'passed')
  t.match(await deploy({ ...isolated, isReady: true }), '"new" is ready')
})

/** Deploys new ring options to two members, and reverts them. Returns the generations at each stop. */
async function rollOut(isAborted: boolean, switchesRing = true): Promise<string> {
  const steps: string[] = []
  const world = { now: 0, sleep: async (ms: number) => (world.now += ms) }
  const service: any = {
    revision: { store: 'database', ring: { generation: 0 } },
    members: [],
    serving: [],
    processes: [],
    wanted: new Set(),
    views: { isOutsider: () => false },
  }
  let count = 0
  const grow = (): void => {
    const [{ revision }, index] = [service, count++]
    const cluster = { id: `m${index}`, readiness: () => ({ ready: true }) }
    const status = switchesRing ? revision.ring : { generation: 0 }
    service.members.push({ node: { index }, revision, cluster, journals: { ring: { status } } })
    service.wanted.add(index)
  }
  const stop = (index: number): void => {
    steps.push(service.members.map(({ revision }) => revision.ring.generation).join(''))
    service.members = service.members.filter(({ node }) => node.index !== index)
    service.wanted.delete(index)
  }
  grow()
  grow()
  const plan = { hasSurge: true, isAborted }
  const deployment = new Deployment(world as never, service, { grow, stop } as never, plan as never)
  await deployment.run('new slots', Promise.resolve())
  return steps.join(' ')
}

t.test('a rollout with a surge starts each successor before it stops a member', async (t) => {
  t.equal(await rollOut(false), '001 011 112 122')
})

t.test('an aborted rollout is rolled back after its first member', async (t) => {
  t.equal(await rollOut(true), '001 012 122')
})

t.test('a rollout fails if the ring keeps its old options', async (t) => {
  await t.rejects(rollOut(false, false), /"m2" has not switched to the new ring options/)
})
