import assert from 'node:assert/strict'
import { never, sleep } from '../members.js'
import { type Cell, type Expectation, KEY, type Trouble } from './cell.js'
import { within } from './hosts.js'
import { TASK_LIMIT_MS, TIMEOUT_MS, initialState } from './kinds.js'

// The limits in this file come from the guides, and not from the constants of the implementation.

const OWN_ERROR = 'the work has thrown'
const MAX_BACKOFF_MS = 75_000
/** The upper bounds of the first crash delay, including its failover, and of the next delay. */
const [SHORT_CRASH_DELAY_MS, LONG_CRASH_DELAY_MS] = [17_000, 160_000]
/** The duration of a long task. Other work cannot last longer than `timeoutMs`. */
const LONG_TASK_MS = 70_000
const SKEW_SECONDS = 600

/** Returns how many runs can start in a period if their delay doubles from 1 s to 60 s. */
function runsWithin(ms: number): number {
  let runs = 0
  for (let atMs = 0; atMs <= ms; runs++) atMs += Math.min(60_000, 1_000 * 2 ** runs)
  return runs
}

/** Allows the retries of work that has failed since its first run, and one further run. */
function afterBackoff({ hosts, runs }: Cell): Expectation {
  const ms = hosts.world.now - runs[0].startedAtMs
  return { maxRuns: runsWithin(ms) + 1, delayMs: Math.min(MAX_BACKOFF_MS, 2 * ms) }
}

function fail(): never {
  throw new Error(OWN_ERROR)
}

/** Starts work that stays pending. A throw would end a message or a function, so those wait. */
async function startPending(cell: Cell): Promise<void> {
  const wait = () => within(Infinity, () => cell.misbehave === undefined)
  cell.misbehave = cell.is('message', 'function') ? wait : fail
  await cell.start()
}

/** Lets each run end its process until the work is held back, which must then be reported. */
async function crashRepeatedly(cell: Cell, afterMs: number): Promise<Expectation> {
  const { hosts } = cell
  const maxExits = cell.is('function') ? 6 : 3
  let [exits, idleSinceMs] = [0, Infinity]
  cell.misbehave = async ({ node, signal }) => {
    idleSinceMs = Infinity
    await sleep(afterMs)
    // A page runs none of the user's code, so it is never blamed, and its crashes must end.
    if (signal?.aborted || (cell.is('page') && exits === 2)) return
    exits++
    idleSinceMs = hosts.world.now
    await hosts.exit(node)
  }
  await cell.start()
  const isHeldBack = () => hosts.world.now > idleSinceMs + SHORT_CRASH_DELAY_MS
  await within(Infinity, () => isHeldBack() || exits > maxExits || cell.hasEnded)
  assert(exits <= maxExits, `the work has ended ${exits} processes without a long delay`)
  cell.misbehave = undefined
  if (!cell.is('page')) {
    await cell.expectTask('waiting')
    await cell.expectReport()
  }
  // A restarted member takes its slots back, which can interrupt a further run.
  return { maxRuns: 1 + 2 * exits, delayMs: LONG_CRASH_DELAY_MS }
}

async function exceedTimeout(cell: Cell, wait: () => Promise<void>): Promise<Expectation> {
  cell.misbehave = wait
  await cell.start()
  const { retries } = cell.kind
  if (retries) {
    await cell.expectRun(1 + retries, retries * (TASK_LIMIT_MS + TIMEOUT_MS))
    return { maxRuns: 1 + retries, delayMs: TASK_LIMIT_MS, end: /^DEADLINE$/ }
  }
  await cell.expectReport()
  return afterBackoff(cell)
}

async function interruptStore(cell: Cell, outage: Cell['outage'], ms: number) {
  await cell.start()
  await sleep(cell.runMs / 2)
  cell.outage = outage
  await sleep(ms)
  return { ...afterBackoff(cell), ...(cell.is('function') && { maxRuns: 1 }) }
}

function stepClocks({ hosts }: Cell, seconds: number, except?: number): void {
  for (const node of [0, 1, 2]) if (node !== except) hosts.world.stepClock(node, seconds)
}

/** Moves the entity to a member whose clock is behind the clock that has set the retry time. */
async function moveToEarlierClock(cell: Cell): Promise<void> {
  const owner = cell.hosts.ownerOf(KEY)
  stepClocks(cell, -SKEW_SECONDS, owner)
  await cell.hosts.leave(owner)
}

async function remove(cell: Cell, operation: () => Promise<void>): Promise<Expectation> {
  await startPending(cell)
  await sleep(8_000)
  await operation()
  const maxRuns = cell.runs.length
  await sleep(1_000)
  assert(!cell.is('function') || cell.latest.signal?.aborted, 'the removed task is still running')
  // A delivery that is in flight cannot be recalled.
  await sleep(TIMEOUT_MS)
  return { maxRuns, end: 'removed' }
}

export const TROUBLES: Readonly<Record<string, Trouble>> = {
  async 'no trouble'(cell) {
    await cell.start()
    await cell.expectTask('running')
    return { maxRuns: 1 }
  },

  async 'a throw'(cell) {
    cell.misbehave = fail
    await cell.start()
    if (cell.kind.retries) {
      await cell.expectTask('waiting')
      return { maxRuns: 2 }
    }
    if (cell.is('function')) return { maxRuns: 1, end: new RegExp(OWN_ERROR) }
    await cell.expectReport(cell.target)
    if (!cell.is('message')) return afterBackoff(cell)
    cell.misbehave = undefined
    await cell.repair({ action: 'resend', target: 'all' }, cell.target)
    return { maxRuns: 2 }
  },

  async 'a timeout'(cell) {
    if (cell.kind.retries) return exceedTimeout(cell, () => sleep(TASK_LIMIT_MS))
    if (!cell.is('function')) return exceedTimeout(cell, () => sleep(TIMEOUT_MS))
    cell.runMs = 2 * TIMEOUT_MS
    await cell.start()
    return { maxRuns: 1 }
  },

  async 'code that hangs'(cell) {
    if (!cell.is('function') || cell.kind.retries) return exceedTimeout(cell, never)
    // Without a time limit, a function that hangs is a long task, which only a deploy restarts.
    cell.misbehave = never
    await cell.start()
    await sleep(2 * TIMEOUT_MS)
    await cell.expectTask('running')
    cell.misbehave = undefined
    await cell.hosts.leave(cell.latest.node)
    return { maxRuns: 2 }
  },

  async 'a process that hangs'(cell) {
    await cell.start()
    cell.hosts.world.stall(cell.latest.node, 30_000)
    await sleep(30_000)
    assert(cell.hasEnded, 'no other member has done the work')
    return { maxRuns: 2 }
  },

  async 'one crash'(cell) {
    await cell.start()
    cell.hosts.running.delete(cell.latest.node)
    cell.hosts.world.crash(cell.latest.node)
    return { maxRuns: 2 }
  },

  'early crashes': (cell) => crashRepeatedly(cell, 50),

  'late crashes': (cell) => {
    return crashRepeatedly(cell, cell.is('function') ? LONG_TASK_MS : 0.4 * TIMEOUT_MS)
  },

  async 'two handoffs'(cell) {
    await cell.start()
    await cell.hosts.leave(cell.latest.node)
    const isAborted = cell.is('function') && cell.kind.runner === undefined
    if (isAborted) await cell.expectRun(2)
    await sleep(500)
    await cell.hosts.leave(cell.hosts.ownerOf(KEY))
    // A handoff waits for a turn, and a leave waits for a task that may run on any member.
    return { maxRuns: isAborted || cell.is('page') ? 3 : 1 }
  },

  'a short outage': (cell) => interruptStore(cell, 'requests', 1_000),

  async 'a long outage'(cell) {
    const expectation = await interruptStore(cell, 'requests', 7 * TIMEOUT_MS)
    if (cell.options.store === 'database') await cell.expectProblem(/DATABASE_UNREACHABLE/, 0)
    return expectation
  },

  'unconfirmed commits': (cell) => interruptStore(cell, 'responses', 2 * TIMEOUT_MS),

  async 'a partition'(cell) {
    if (cell.is('function')) cell.runMs = LONG_TASK_MS
    await cell.start()
    const { node } = cell.latest
    const heal = cell.hosts.world.partition([[node], [0, 1, 2].filter((one) => one !== node)])
    await sleep(20_000)
    await within(600_000, () => cell.hasEnded)
    heal()
    // Each side can take a task immediately, after 10 seconds, and after 2 minutes.
    return { maxRuns: cell.is('function') ? 6 : 2, delayMs: MAX_BACKOFF_MS }
  },

  async 'clock skew in a backoff'(cell) {
    stepClocks(cell, SKEW_SECONDS)
    await startPending(cell)
    await moveToEarlierClock(cell)
    return { maxRuns: afterBackoff(cell).maxRuns + 1, delayMs: MAX_BACKOFF_MS }
  },

  async 'clock skew in a crash delay'(cell) {
    stepClocks(cell, SKEW_SECONDS)
    const expectation = await crashRepeatedly(cell, 50)
    await moveToEarlierClock(cell)
    return expectation
  },

  async 'a repair that retries'(cell) {
    const { maxRuns } = await crashRepeatedly(cell, 50)
    await cell.repair({ action: 'retry' })
    return { maxRuns }
  },

  async 'a repair that replaces the state'(cell) {
    await startPending(cell)
    await cell.repair({ action: 'replace', overwrite: true, state: initialState() })
    return { maxRuns: cell.is('function', 'message') ? 1 : 3 }
  },

  'a repair that deletes': (cell) => remove(cell, () => cell.repair({ action: 'delete' })),

  async 'an import that removes it'(cell) {
    await cell.export()
    return remove(cell, () => cell.import())
  },

  async 'an import that restores it'(cell) {
    await startPending(cell)
    await cell.export()
    cell.misbehave = undefined
    await cell.expectEnd()
    await sleep(1_000)
    const maxRuns = cell.runs.length + 1
    cell.hasEnded = false
    await cell.import()
    return { maxRuns }
  },

  async 'an import that keeps it'(cell) {
    await startPending(cell)
    await cell.export()
    await cell.import()
    return { maxRuns: cell.runs.length + 1 }
  },
}

/** Starts a task that outlasts a failover, and returns the nodes of its owner and its runner. */
async function startRemote(cell: Cell, runMs = 20_000): Promise<[owner: number, runner: number]> {
  cell.runMs = runMs
  await cell.start()
  return [cell.hosts.ownerOf(KEY), cell.latest.node]
}

/** The troubles of a task whose runner is not its owner. `TROUBLES` aims at the runner. */
export const OWNER_TROUBLES: Readonly<Record<string, Trouble>> = {
  async 'a crash of the owner'(cell) {
    const [owner] = await startRemote(cell)
    cell.hosts.running.delete(owner)
    cell.hosts.world.crash(owner)
    return { maxRuns: 1 }
  },

  async 'repeated exits of the owner'(cell) {
    const [owner] = await startRemote(cell, 40_000)
    for (let exits = 0; exits < 4; exits++) {
      void cell.hosts.exit(owner)
      await sleep(8_000)
    }
    await cell.expectTask('running')
    return { maxRuns: 1 }
  },

  async 'a leave of the owner'(cell) {
    const [owner] = await startRemote(cell)
    await cell.hosts.leave(owner)
    return { maxRuns: 1 }
  },

  async 'an owner that hangs'(cell) {
    const [owner] = await startRemote(cell, 2_000)
    cell.hosts.world.stall(owner, 30_000)
    await sleep(30_000)
    assert(cell.hasEnded, 'no other member has committed the outcome')
    return { maxRuns: 1 }
  },

  async 'an exit of the owner and the runner'(cell) {
    for (const node of await startRemote(cell)) void cell.hosts.exit(node)
    return { maxRuns: 2 }
  },

  async 'a cut between the owner and the runner'(cell) {
    const nodes = await startRemote(cell, 2_000)
    const heal = cell.hosts.world.cut(nodes, nodes)
    await cell.expectEnd(MAX_BACKOFF_MS)
    heal()
    return { maxRuns: 2 }
  },
}
