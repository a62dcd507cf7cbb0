import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { oneOf } from './workload.js'
import { CallLedger, type Request } from './call-ids/call-ledger.js'
import { METER_NODES, MeterService } from './call-ids/meter-service.js'
import {
  type HostEvent,
  HostEvents,
  RECOVERY_MS,
  type StoreKind,
  inRandomOrder,
} from './host-events.js'

const NODES = others(METER_NODES, [])
const [METERS, WALLETS] = [['meter-0'], ['wallet-0', 'wallet-1']]
const CLIENTS = 4
/** The errors after which a client repeats its request. */
const TRANSIENT_CODES: readonly unknown[] = ['DEADLINE', 'CALL_LOST', 'BUSY', 'CLOSED']

/** The plan for one seed of `entities-call-ids`. */
export interface CallIdPlan {
  readonly store: StoreKind
  readonly events: readonly HostEvent[]
}

/** Each run has every event that its store survives, in a random order. */
function randomPlan(): CallIdPlan {
  const store = oneOf<StoreKind>(['database', 'database', 'memory'])
  const last = store === 'memory' ? 'kill' : 'full restart'
  return { store, events: inRandomOrder(['kill', 'partition', 'deploy', last]) }
}

/** Lets impatient clients send each request to several members, and repeat old requests, during faults. */
export class CallIdRun {
  readonly service: MeterService
  private readonly world: SimulatedWorld
  private readonly plan: CallIdPlan
  private readonly events: HostEvents<MeterService['processes'][number]>
  private readonly ledger = new CallLedger()
  private isOver = false

  constructor(world: SimulatedWorld, plan: CallIdPlan = randomPlan()) {
    this.world = world
    this.plan = plan
    this.service = new MeterService(plan.store, () => NODES.map((at) => world.node(at).endpoint))
    this.events = new HostEvents(world, NODES, plan.store, this.service.processes)
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, ledger } = this
    await this.events.recovered()
    await Promise.all([this.disturb(), ...others(CLIENTS, []).map(() => this.runClient())])
    await Promise.all(ledger.requests.map((request) => this.insist(request)))
    for (const key of [...METERS, ...WALLETS])
      ledger.audit(
        key,
        await world.node(0).run(() => this.service.processes[0].meters.get(key).total()),
      )
  }

  private async disturb(): Promise<void> {
    await this.events.playAll(this.plan.events)
    this.isOver = true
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
    const stub = this.events.processAt(index)?.meters.get(key, { callId })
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
