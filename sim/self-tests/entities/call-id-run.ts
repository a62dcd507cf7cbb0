import { forbid } from '../../histories/forbid.js'
import { others } from '../../plans/plan.js'
import type { SimulatedWorld } from '../../simulate/world/simulated-world.js'
import { oneOf } from './workload.js'
import { CallLedger, type Request } from './call-ids/call-ledger.js'
import { METER_NODES, MeterService, type StoreKind } from './call-ids/meter-service.js'

const NODES = others(METER_NODES, [])
const [METERS, WALLETS] = [['meter-0'], ['wallet-0', 'wallet-1']]
const CLIENTS = 4
const RECOVERY_MS = 120_000
/** The errors after which a client repeats its request. */
const TRANSIENT_CODES: readonly unknown[] = ['DEADLINE', 'CALL_LOST', 'BUSY', 'CLOSED']

type Event = 'kill' | 'partition' | 'deploy' | 'full restart'

/** The plan for one seed of `entities-call-ids`. */
export interface CallIdPlan {
  readonly store: StoreKind
  readonly events: readonly Event[]
}

/** Each run has every event that its store survives, in a random order. */
function randomPlan(): CallIdPlan {
  const store = oneOf<StoreKind>(['database', 'database', 'memory'])
  const events: Event[] = []
  for (const event of [
    'kill',
    'partition',
    'deploy',
    store === 'memory' ? 'kill' : 'full restart',
  ] as const)
    events.splice(Math.floor((events.length + 1) * Math.random()), 0, event)
  return { store, events }
}

/** Lets impatient clients send each request to several members, and repeat old requests, during faults. */
export class CallIdRun {
  readonly service: MeterService
  private readonly world: SimulatedWorld
  private readonly plan: CallIdPlan
  private readonly ledger = new CallLedger()
  private isOver = false

  constructor(world: SimulatedWorld, plan: CallIdPlan = randomPlan()) {
    this.world = world
    this.plan = plan
    this.service = new MeterService(plan.store, () => NODES.map((at) => world.node(at).endpoint))
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, ledger } = this
    await this.recovered()
    await Promise.all([this.disturb(), ...others(CLIENTS, []).map(() => this.runClient())])
    await Promise.all(ledger.requests.map((request) => this.insist(request)))
    for (const key of [...METERS, ...WALLETS])
      ledger.audit(
        key,
        await world.node(0).run(() => this.service.processes[0].meters.get(key).total()),
      )
  }

  private async disturb(): Promise<void> {
    for (const event of this.plan.events) {
      await this.world.sleep(1_000 + 4_000 * Math.random())
      await this.play(event)
      await this.recovered()
    }
    this.isOver = true
  }

  private async play(event: Event): Promise<void> {
    const { world } = this
    const victim = oneOf(NODES)
    if (event === 'deploy') {
      for (const index of NODES) {
        await world.node(index).run(() => world.node(index).cluster?.leave())
        world.start(index)
        await this.recovered()
      }
    } else if (event === 'partition') {
      const heal = world.partition([[victim], others(METER_NODES, [victim])])
      await world.sleep(20_000 * Math.random())
      heal()
    } else {
      const victims = event === 'kill' ? [victim] : NODES
      for (const index of victims) world.kill(index)
      await world.sleep(8_000 * Math.random())
      for (const index of victims) world.start(index)
    }
  }

  private async recovered(): Promise<void> {
    const isReady = (index: number): boolean => {
      const cluster = this.processAt(index)?.cluster
      return cluster?.members.length === METER_NODES && cluster.readiness().ready
    }
    await this.world.until(() => NODES.every(isReady), RECOVERY_MS)
    // The memory store survives a second fault only once it has restored its copies.
    if (this.plan.store === 'memory') await this.world.sleep(5_000)
  }

  private async runClient(): Promise<void> {
    const { requests } = this.ledger
    while (!this.isOver) {
      const request = newRequest(`request-${requests.length}`)
      requests.push(request)
      await Promise.all([request, request, oneOf(requests)].map((one) => this.insist(one)))
      await this.world.sleep(200 * Math.random())
    }
  }

  /** Repeats a request until it has an outcome. An attempt that the client has given up keeps running. */
  private async insist(request: Request): Promise<void> {
    const { world } = this
    const endsAt = world.now + RECOVERY_MS
    const wait = (ms: number): Promise<false> =>
      new Promise((done) => world.after(1_000 * ms, () => done(false)))
    while (!(await Promise.race([this.attempt(request), wait(oneOf([300, 3_000, 12_000]))]))) {
      forbid(
        world.now > endsAt,
        `the id ${request.id} has no outcome (${JSON.stringify(this.plan)})`,
      )
      await world.sleep(200)
    }
  }

  private async attempt(request: Request): Promise<boolean> {
    const { id: callId, key, method, counter = '' } = request
    const index = oneOf(NODES)
    const stub = this.processAt(index)?.meters.get(key, { callId })
    if (stub === undefined) return false
    const outcome = await this.world
      .node(index)
      .run(() => stub[method](counter))
      .catch(({ code, message }) => (TRANSIENT_CODES.includes(code) ? undefined : String(message)))
    try {
      if (outcome !== undefined) this.ledger.received(request, outcome.trim())
    } catch (error) {
      this.world.fail(error)
    }
    return outcome !== undefined
  }

  private processAt(index: number): MeterService['processes'][number] | undefined {
    const [node, process] = [this.world.node(index), this.service.processes[index]]
    return node.up && node.cluster === process?.cluster ? process : undefined
  }
}

function newRequest(id: string): Request {
  const method = oneOf([
    'record',
    'record',
    'record',
    'record',
    'bill',
    'decline',
    'open',
    'close',
  ] as const)
  if (method === 'open' || method === 'close')
    return { id, key: 'session', method, counter: undefined }
  const key = oneOf(METERS)
  return { id, key, method, counter: method === 'record' ? key : oneOf(WALLETS) }
}
