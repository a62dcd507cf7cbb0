import type { Plan } from '../plans/plan.js'
import type { Memory } from '../world/world-options.js'
import {
  type ActivityListener,
  activityListeners,
  type RequestListener,
} from './context/activity-listener.js'
import {
  type AppliedFault,
  appliedFaults,
  describeDisk,
  describeFault,
  hadEffect,
  lasts,
} from './faults/fault-descriptions.js'
import { FaultRecorder } from './faults/fault-recorder.js'
import { LoggedRequest } from './logged-request.js'
import { plainText } from './plain-text.js'
import type { UserProcess } from './processes/user-process.js'
import type { LogEntry, RunLog } from './run-log.js'
import { isUnderlyingFrame } from './thrown-violation.js'
import type { SimulatedWorld } from './world/simulated-world.js'

/** The limit applies separately to the requests, and to the starts and exits. */
const MAX_RETAINED = 10_000
const SIGNAL_NOTES: Readonly<Record<number, string>> = { 137: ' (SIGKILL)', 143: ' (SIGTERM)' }

/** The position orders the entries within one millisecond. */
type Positioned = readonly [position: number, source: { readonly entry: LogEntry }]

/** Retains the first and the last entries, because a failure's cause is often early in its run. */
class BoundedEntries {
  readonly retained: Positioned[] = []
  dropped = 0

  add(entry: Positioned): void {
    const half = MAX_RETAINED / 2
    if (this.retained.length < MAX_RETAINED) this.retained.push(entry)
    else this.retained[half + (this.dropped++ % half)] = entry
  }
}

/** Observes a simulation from its start, and builds its log. */
export class RunLogRecorder implements ActivityListener {
  private readonly world: SimulatedWorld
  private readonly faults: FaultRecorder<SimulatedWorld>
  /** The key is the span of a planned fault, or the injected fault itself. */
  private readonly faultPositions = new Map<object | undefined, number>()
  private readonly startedProcesses = new WeakSet<UserProcess>()
  private readonly processEvents = new BoundedEntries()
  private readonly requests = new BoundedEntries()

  constructor(world: SimulatedWorld) {
    this.world = world
    this.faults = new FaultRecorder(world)
    world.observe(this.faults)
    world.observe({
      fault: (_name, _nodes, begins) => {
        if (begins)
          this.faultPositions.set(this.faults.faultSpans.at(-1), world.output.nextPosition())
      },
    })
    activityListeners.set(world, this)
    if (world.hasProgram) for (let node = 0; node < world.nodes; node++) this.started(node)
  }

  started(node: number, memory?: Memory): void {
    const instance = this.world.processAt(node)
    if (this.startedProcesses.has(instance)) return
    this.startedProcesses.add(instance)
    this.addEvent(node, `node ${node} starts${describeDisk(memory)}`)
  }

  stopping(node: number): void {
    this.addEvent(node, `node ${node} receives SIGTERM`)
  }

  ended(node: number, wasAlive: boolean): void {
    const { world } = this
    const instance = world.processAt(node)
    if (!wasAlive) {
      if (instance.hostIsGone) this.addEvent(node, `the host of node ${node} crashes`)
      return
    }
    this.addEvent(node, `node ${node} ${describeExit(instance)}`)
  }

  injected(fault: object): void {
    this.faultPositions.set(fault, this.world.output.nextPosition())
  }

  requested(request: Request, source: number, target: number | undefined): RequestListener {
    const logged = new LoggedRequest(this.world, request, source, target)
    this.requests.add([this.world.output.nextPosition(), logged])
    return logged
  }

  /** Merges everything that has happened so far. */
  logOf(plan: Plan): RunLog {
    const { world, processEvents, requests } = this
    const faults = appliedFaults(this.faults.faultSpans, { plan, injected: world.injected.all })
    const printed = world.output.lines
      .filter(({ text }) => !isUnderlyingFrame(plainText(text)))
      .map(({ position, atMs, node, text }): Positioned => [
        position,
        { entry: { kind: 'output', atMs, node, text } },
      ])
    const entries = [
      ...faults.flatMap((fault) => this.entriesOf(fault, plan)),
      ...printed,
      ...processEvents.retained,
      ...requests.retained,
    ]
      .map(([position, { entry }]) => ({ position, entry }))
      .toSorted((a, b) => a.entry.atMs - b.entry.atMs || a.position - b.position)
      .map(({ entry }) => entry)
    return {
      entries,
      dropped: world.output.dropped + processEvents.dropped,
      droppedRequests: requests.dropped,
      hasEntryFiles: world.entries > 0,
      warnings: world.output.warnings,
    }
  }

  private entriesOf(applied: AppliedFault, plan: Plan): Positioned[] {
    const { fault, faultSpan } = applied
    const position = Number(this.faultPositions.get(faultSpan) ?? this.faultPositions.get(fault))
    const at = (atMs: number, text: string): Positioned => [
      position,
      { entry: { kind: 'fault', atMs, node: -1, text } },
    ]
    const text = describeFault(fault, plan)
    if (!hadEffect(applied)) return [at(faultSpan.fromMs, `no effect: ${text}`)]
    const hasEnded = lasts(fault) && faultSpan.untilMs <= this.world.now
    const ending = `ended: ${describeFault(fault, plan, false)}`
    return [at(faultSpan.fromMs, text), ...(hasEnded ? [at(faultSpan.untilMs, ending)] : [])]
  }

  private addEvent(node: number, text: string): void {
    const { now: atMs, output } = this.world
    this.processEvents.add([
      output.nextPosition(),
      { entry: { kind: 'process', atMs, node, text } },
    ])
  }
}

function describeExit({ entry, fatalError, hostIsGone }: UserProcess): string {
  const code = entry?.exitCode
  if (code !== undefined) return `exits with code ${code}${SIGNAL_NOTES[code] ?? ''}`
  if (fatalError !== undefined)
    return `exits with the uncaught error "${fatalError.split('\n', 1)[0]}"`
  return hostIsGone ? 'dies in a host crash' : 'is terminated'
}
