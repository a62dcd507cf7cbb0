// Takes one service through random faults, and judges it by what its clients see.
//
// A service has `fileOf(node)` or `file`, and `clients(world)`, which returns two functions. `act(n)`
// performs operation n through node n % NODES, and resolves with whether it has succeeded. `verify()`
// runs after the recovery. Either function throws if a guarantee is broken.
import assert from 'node:assert/strict'
import { simulate } from 'gyre/sim'
import { defaultFaultKinds } from '../../../sim/simulate/world/simulate-options.ts'

export const NODES = 3
export const ALL = [0, 1, 2]
const START_MS = 3_000
const FAULTS_END_MS = 26_000
/** TCP's backoff can outlast a fault by as long again, and a call may then need its whole timeout. */
export const RECOVERY_MS = 60_000
/**
 * How long a request may wait after the faults have ended. Only TCP keep-alive, after 60 s, reveals
 * that the owner's host has dropped the connection.
 */
const HANG_MS = 65_000
const EXITS = ['kill', 'crash', 'leave', 'restart']

/** Returns the time at which a process exits. */
export const exitMsOf = (seed) => 5_000 + ((seed * 7_919) % 13_000)

export function programOf({ file, fileOf = () => [file, '--port', '3000'], env }) {
  return (node) => {
    const [path, ...args] = fileOf(node.index)
    return node.exec(path, { args, env })
  }
}

export function runService(service, seed) {
  const { isInMemory, intervalMs } = service
  const program = programOf(service)
  // Every run ends a process. The memory store survives only one such fault, so it gets no others.
  const exit = { kind: EXITS[seed % 4], atMs: exitMsOf(seed), nodes: [seed % NODES] }
  const kinds = defaultFaultKinds(isInMemory ? {} : { program })
  const swarm = { faults: 3, kinds, fromMs: 4_000, untilMs: 16_000, forMs: 12_000 }
  const options = { nodes: service.nodes ?? NODES, seed, program, faults: [exit], swarm }
  return simulate({ ...options, durationMs: FAULTS_END_MS, limitMs: 400_000 }, (world) => {
    return runWorkload(world, service.clients(world), FAULTS_END_MS, intervalMs)
  })
}

/** Aimed kills that keep hitting one task look like that task's own crashes, so gyre announces a delay. */
function crashDelayEndOf({ output }) {
  const ends = output.lines.map(({ atMs, text }) => {
    const seconds = /may have caused that \(crashes: \d+\); it will be retried in (\d+) s/.exec(
      text,
    )?.[1]
    return seconds === undefined ? 0 : atMs + 1_000 * seconds
  })
  return Math.max(0, ...ends)
}

/** Starts operations until the faults end, requires that every node recovers, and calls `verify`. */
export async function runWorkload(world, { act, verify }, faultsEndMs, intervalMs = 500) {
  const operations = []
  const next = () => {
    operations.push(act(operations.length))
    // The rejection is thrown below.
    return operations.at(-1).catch(() => true)
  }
  await world.sleep(START_MS)
  for (; world.now < faultsEndMs; await world.sleep(intervalMs)) void next()
  await world.sleep(Math.max(0, crashDelayEndOf(world) - world.now))
  const endMs = Math.max(faultsEndMs, crashDelayEndOf(world)) + RECOVERY_MS
  for (let successes = 0; successes < 2;) {
    assert.ok(world.now < endMs, 'the service has not recovered')
    const results = await Promise.all(ALL.map(next))
    successes = results.every(Boolean) ? successes + 1 : 0
    await world.sleep(intervalMs)
  }
  const results = await Promise.all(operations)
  await verify?.()
  return { operations: results.length, successes: results.filter(Boolean).length }
}

/** Sends a request. The status is 0 if the connection fails, and a request that hangs throws. */
export async function request(world, node, path, init) {
  const host = world.processAt(node)
  const abandoned = new AbortController()
  const timeout = AbortSignal.timeout(Math.max(0, world.durationMs - world.now) + HANG_MS)
  // A crashed host sends nothing, so waiting for the timeout would only prolong the run.
  const watch = setInterval(() => host.alive || abandoned.abort(), 2_000)
  try {
    const signal = AbortSignal.any([timeout, abandoned.signal])
    const response = await fetch(`http://node-${node}:3000${path}`, { ...init, signal })
    return { status: response.status, ok: response.ok, text: await response.text() }
  } catch (error) {
    assert.ok(!timeout.aborted, `the request for ${path} hangs on node ${node}`)
    return { status: 0, ok: false, text: String(error.cause ?? error) }
  } finally {
    clearInterval(watch)
  }
}

/** Repeats a check until it passes, and throws its last error after `RECOVERY_MS`. */
export async function eventually(world, check) {
  for (const endMs = world.now + RECOVERY_MS; ; await world.sleep(1_000)) {
    try {
      return await check()
    } catch (error) {
      if (world.now > endMs) throw error
    }
  }
}

export function assertUnique(values, what) {
  const repeated = values.filter((value, at) => values.indexOf(value) !== at)
  assert.equal(repeated.length, 0, `${what}: ${repeated}`)
}

export function assertRising(numbers) {
  for (let at = 1; at < numbers.length; at++) {
    assert.ok(numbers[at - 1] < numbers[at], `${numbers[at]} arrived after ${numbers[at - 1]}`)
  }
}

/** Returns the output lines of all processes that start with `word`, without that word. */
export function linesOf(world, word) {
  assert.equal(world.output.dropped, 0, 'the output is incomplete')
  return world.output.lines
    .filter(({ text }) => text.startsWith(`${word} `))
    .map(({ node, atMs, text }) => ({ node, atMs, text: text.slice(word.length + 1) }))
}
