import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import { aborted, range } from '../slow-code.js'
import { KEYS, type Kind } from './kinds.js'
import { Trial, failuresOf } from './trial.js'

// The rows of the table.

interface Rule {
  readonly title: string
  /** The name by which a kind states that the rule cannot apply. */
  readonly subject: string
  check(t: Test, kind: Kind): Promise<void>
}

const LONG_MS = 25_000
const CLIENT_PATIENCE_MS = 10_000

const withWorker = (ring) => ring.each(({ signal }) => aborted(signal))

/** Returns the members that have handled a request for each of `KEYS`, and the failures. */
async function findServers(trial: Trial, from: number): Promise<string[]> {
  const outcomes = await Promise.all(KEYS.map((key) => trial.send(from, 'quick', key)))
  return [...new Set(outcomes.map(({ response, failure }) => response ?? `${failure}`))].sort()
}

function checkShares(t: Test, kind: Kind): Promise<void> {
  return Trial.play(kind, 3, async (trial) => {
    await trial.startAll([{}, {}, {}])
    for (const index of range(3)) {
      await trial.restart(index, { extend: withWorker })
      t.same(await findServers(trial, 0), ['node-0', 'node-1', 'node-2'])
    }
  })
}

function checkSender(t: Test, kind: Kind): Promise<void> {
  return Trial.play(kind, 3, async (trial) => {
    const members = [{}, {}, { onlySends: true }]
    await trial.startAll(members)
    t.same(await findServers(trial, 2), ['node-0', 'node-1'])
    for (const index of [1, 2]) await trial.restart(index, members[index])
    t.same(await findServers(trial, 2), ['node-0', 'node-1'], 'after a rolling update')
  })
}

function checkQuickRequests(t: Test, kind: Kind, slowestMs?: number): Promise<void> {
  return Trial.play(kind, 3, async (trial) => {
    const { world, rings } = trial
    const options = { ring: { slots: 8, slowestMs }, timeoutMs: slowestMs ? undefined : 100_000 }
    trial.work = ({ lane }) => sleep(lane === 'long' ? LONG_MS : 5)
    await trial.startAll([options, options])
    const change = async () => {
      await world.sleep(LONG_MS + 5_000)
      await trial.start(2, options)
      await world.until(() => rings[2].ownedCount >= 2, 100_000)
      await rings[1].leave()
    }
    const changed = change()
    const [quick, long] = await Promise.all([
      trial.load('quick', 700, changed, CLIENT_PATIENCE_MS),
      trial.load('long', 1_500, changed),
    ])
    t.same(await failuresOf(quick), [])
    if (slowestMs) t.same(await failuresOf(long), [], 'the long requests succeed too')
  })
}

/** A check at the end alone would miss a slot that has been lost, and regained in the new generation. */
async function ownsThroughout(ring, key: string, ms: number): Promise<boolean> {
  let hasOwned = true
  for (const _ of range(ms / 100)) {
    await sleep(100)
    hasOwned &&= ring.owns(key)
  }
  return hasOwned
}

function checkGeneration(t: Test, kind: Kind): Promise<void> {
  return Trial.play(kind, 3, async (trial) => {
    const { world, rings } = trial
    const voters = ['node-0', 'node-1', 'node-2']
    const [before, after] = [0, 1].map((generation) => {
      return { ring: { mode: 'majority', voters, generation } } as const
    })
    await trial.startAll([before, before, before])
    for (const index of [0, 1]) await trial.restart(index, after)
    const runs: Promise<boolean>[] = []
    trial.work = ({ key, ring }) => {
      runs.push(ownsThroughout(ring, key, 4_500))
      return runs.at(-1).then(() => {})
    }
    // The other voters are idle, and have no work of their own to wait for.
    const key = KEYS.find((one) => rings[0].owner(one).member.id === 'node-1')
    const outcome = trial.send(0, 'long', key)
    await world.until(() => runs.length > 0, 1_000)
    await trial.restart(2, after)
    t.ok(await runs[0], 'the member has kept the slot')
    t.same(await outcome, { response: 'node-1' })
    await world.until(() => rings.every(({ status }) => status.generation === 1), 10_000)
  })
}

/** Overloads an owner whose handler awaits a database. Returns the time that it then needs for its backlog. */
function measureRecovery(kind: Kind, pauseMs: number): Promise<number> {
  return Trial.play(kind, 2, async (trial) => {
    const { world } = trial
    let freeAt = 0
    trial.work = () => sleep((freeAt = Math.max(freeAt, world.now) + 200) - world.now)
    // With this hook, the requests wait for the paused owner.
    const extend = (ring) => ring.finalize(() => {})
    await trial.startAll([{ weight: 0, extend }, { extend }])
    await trial.load('quick', 125, world.sleep(10_000))
    const end = world.sleep(3_000).then(() => {
      if (pauseMs > 0) world.stall(1, pauseMs)
      return world.sleep(pauseMs + 3_000)
    })
    await trial.load('quick', 50, end)
    return Math.round(freeAt - world.now)
  })
}

async function checkRecovery(t: Test, kind: Kind): Promise<void> {
  const [steadyMs, pausedMs] = [await measureRecovery(kind, 0), await measureRecovery(kind, 8_000)]
  t.ok(steadyMs > 3_000 && steadyMs < 10_000, `${steadyMs} ms without a pause`)
  t.ok(pausedMs < steadyMs + 1_500, `${pausedMs} ms after a pause`)
}

function checkReusedResponses(t: Test, kind: Kind): Promise<void> {
  return Trial.play(kind, 3, async (trial) => {
    const { world, rings } = trial
    const response = Buffer.alloc(8)
    trial.handler = async (_lane, key) => response.fill(' ').fill(key, 0, key.length)
    const extend = (ring) => ring.carry({ acquire: () => sleep(300), release: () => Buffer.of(1) })
    await trial.startAll([{ extend }, { extend }])
    const respond = async (): Promise<unknown[]> => {
      const outcomes = await Promise.all(KEYS.map((key) => trial.send(0, 'quick', key)))
      return outcomes.map(({ response, failure }) => response?.trim() ?? failure)
    }
    t.same(await respond(), KEYS, 'local and remote requests')
    const left = rings[1].leave()
    await world.until(() => rings[1].ownedCount === 0, 5_000)
    t.same(await respond(), KEYS, 'requests that a handoff has held')
    await left
  })
}

export const RULES: readonly Rule[] = [
  {
    title: 'a member that serves keeps its share while a rolling update adds a worker',
    subject: 'slots',
    check: checkShares,
  },
  { title: 'a member that only sends gets no slots', subject: 'slots', check: checkSender },
  {
    title: 'quick requests survive a join and a leave beside long ones',
    subject: 'holds',
    check: (t, kind) => checkQuickRequests(t, kind),
  },
  {
    title: 'quick requests survive a join and a leave beside long ones, with slowestMs',
    subject: 'holds',
    check: (t, kind) => checkQuickRequests(t, kind, LONG_MS),
  },
  {
    title: 'a change of generation lets running work finish',
    subject: 'generation',
    check: checkGeneration,
  },
  {
    title: 'an overloaded owner recovers as quickly after a pause as without one',
    subject: 'overload',
    check: checkRecovery,
  },
  {
    title: 'a response is read before any other handler runs',
    subject: 'responses',
    check: checkReusedResponses,
  },
]
