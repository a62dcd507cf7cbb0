// Divides a check into steps, runs a step, and records which steps have passed.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { simCommandOf } from '../../build/checked.js'

const MAX_SHARDS = 20
const MIN_SEEDS_PER_SHARD = 10
const KILL_DELAY_MS = 10_000

/**
 * Returns the arguments of each step. A sweep runs in shards, and its last step merges their results,
 * which checks the conditions that apply to the whole sweep.
 */
function commandsOf({ node, sim: command, seeds }, args, folder, build) {
  if (node !== undefined) return [[...node, ...args]]
  const sim = simCommandOf(build)
  // The arguments may select other seeds, or a shard.
  if (seeds === undefined || args.length > 0) return [[...sim, ...command, ...args]]
  const count = Math.min(MAX_SHARDS, Math.ceil(seeds / MIN_SEEDS_PER_SHARD))
  const files = Array.from({ length: count }, (_, index) => join(folder, `${index + 1}.json`))
  const shards = files.map((file, index) => {
    return sim.concat(command, '--shard', `${index + 1}/${count}`, '--result', file)
  })
  return [...shards, [...sim, 'merge', ...files]]
}

/** Returns the steps of one size of a check. */
export function stepsOf(size, args, folder, build) {
  return commandsOf(size, args, folder, build).map((command) => ({ command, env: size.env }))
}

/** Returns "passed", "FAILED", or "stopped" if the step exceeds its time. */
export async function runStep(step, limitMs, options) {
  const env = { ...process.env, TAP_TIMEOUT: '3600', ...options.env, ...step.env }
  // In a process group of its own, a step can be stopped together with the servers that it has started.
  const detached = limitMs < Infinity && process.platform !== 'win32'
  const child = spawn(process.execPath, step.command, { stdio: options.stdio, env, detached })
  const signal = (name) => process.kill(detached ? -child.pid : child.pid, name)
  const interrupt = (name) => {
    signal(name)
    // Another step that is running must also receive the signal before this process exits.
    setImmediate(() => process.kill(process.pid, name))
  }
  let isStopped = false
  let timer
  const stop = () => {
    isStopped = true
    signal('SIGTERM')
    timer = setTimeout(signal, KILL_DELAY_MS, 'SIGKILL')
  }
  if (limitMs < Infinity) timer = setTimeout(stop, limitMs)
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  const [status] = await once(child, 'exit')
  process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  clearTimeout(timer)
  if (isStopped) return 'stopped'
  return status === 0 ? 'passed' : 'FAILED'
}

/** Returns the recorded progress of a check, or starts a new record. */
export function openProgress(folder, steps, isResumed) {
  const file = join(folder, 'progress.json')
  const saved = isResumed && existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined
  const isSameCheck = JSON.stringify(saved?.steps) === JSON.stringify(steps)
  if (!isSameCheck) rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  // `stepMs` is the least time that a step is expected to need.
  const progress = isSameCheck ? saved : { steps, passed: 0, stepMs: 0 }
  return { progress, save: () => writeFileSync(file, JSON.stringify(progress)) }
}
