// A trial drives one service of the folder `services` through a deployment, which is either real or
// simulated, and returns a verdict. Node 0 is the server. A deployment has these members:
//
//     start(index)             Starts a process.
//     output(index)            Returns the lines that the process has printed.
//     kill(index)              Sends SIGKILL.
//     stop(index)              Sends SIGTERM, and SIGKILL after a deadline. Resolves with the exit code.
//     pause(index, meanwhile)  Pauses the process at least until `meanwhile` has finished.
//     partition()              Cuts off the server, and returns a function that heals the partition.
//     file                     The path of a file for the service, which is empty at first.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import timers from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'

/** A service hangs if it is silent for this long, which exceeds the connect timeout of `fetch`. */
export const DEADLINE_MS = 15_000
const SETUP_MS = 120_000
const POLL_MS = 50

export const serviceOf = (name) => join(import.meta.dirname, 'services', `${name}.js`)

async function lineOf(nodes, index, prefix, withinMs) {
  for (let waitedMs = 0; waitedMs < withinMs; waitedMs += POLL_MS) {
    const line = nodes.output(index).find((one) => one.startsWith(prefix))
    if (line !== undefined) return line
    await timers.setTimeout(POLL_MS)
  }
  return undefined
}

async function printed(nodes, index, text) {
  const line = await lineOf(nodes, index, text, SETUP_MS)
  assert.ok(line, `expected "${text}" from node ${index}, got "${nodes.output(index)}"`)
}

async function started(nodes, index, text = 'ready') {
  nodes.start(index)
  await printed(nodes, index, text)
}

async function verdictOf(nodes, index) {
  return (await lineOf(nodes, index, 'verdict: ', DEADLINE_MS))?.replace('verdict: ', '') ?? 'hangs'
}

const withoutFault = (judge) => async (nodes) => {
  await started(nodes, 0)
  await started(nodes, 1, 'loaded')
  return verdictOf(nodes, judge)
}

const afterFault = (inject) => async (nodes) => {
  await started(nodes, 0)
  await started(nodes, 1)
  inject(nodes)
  return verdictOf(nodes, 1)
}

/** The trial of each service, with the verdicts that real processes give. */
export const TRIALS = {
  'missing-timeout': {
    buggy: 'hangs',
    fixed: 'gives up',
    run: afterFault((nodes) => nodes.partition()),
  },
  'keep-alive-shutdown': {
    buggy: 'exits with 137',
    fixed: 'exits with 0',
    async run(nodes) {
      await started(nodes, 0)
      nodes.start(1)
      await printed(nodes, 0, 'busy')
      return `exits with ${await nodes.stop(0)}`
    },
  },
  'early-acknowledgement': {
    buggy: 'loses data',
    fixed: 'keeps the data',
    async run(nodes) {
      await started(nodes, 0)
      await started(nodes, 1, 'saved')
      await timers.setTimeout(2_000)
      return readFileSync(nodes.file).length === 200 ? 'keeps the data' : 'loses data'
    },
  },
  'missing-framing': {
    buggy: 'crashes with SyntaxError',
    fixed: 'receives all messages',
    run: withoutFault(0),
  },
  'split-characters': { buggy: 'corrupts the text', fixed: 'keeps the text', run: withoutFault(1) },
  'unsafe-retry': { buggy: 'charges twice', fixed: 'charges once', run: withoutFault(1) },
  'missing-error-listener': {
    buggy: 'crashes with ECONNRESET',
    fixed: 'survives',
    run: afterFault((nodes) => nodes.kill(0)),
  },
  'missing-heartbeat': {
    buggy: 'hangs',
    fixed: 'gives up',
    run: afterFault((nodes) => nodes.partition()),
  },
  'missing-fencing': {
    buggy: 'accepts a stale write',
    fixed: 'rejects a stale write',
    async run(nodes) {
      await started(nodes, 0)
      await started(nodes, 1)
      await nodes.pause(1, () => started(nodes, 2))
      return verdictOf(nodes, 0)
    },
  },
  'lost-update': { buggy: 'loses updates', fixed: 'keeps all updates', run: withoutFault(1) },
  'single-datagram': {
    buggy: 'hangs',
    fixed: 'discovers the member',
    async run(nodes) {
      await started(nodes, 0)
      const heal = nodes.partition()
      await started(nodes, 1)
      heal()
      return verdictOf(nodes, 0)
    },
  },
  'leaked-connection': { buggy: 'hangs', fixed: 'finishes', run: withoutFault(1) },
  'unflushed-log': {
    buggy: 'loses data',
    fixed: 'keeps the data',
    async run(nodes) {
      await started(nodes, 0)
      await nodes.stop(0)
      await timers.setTimeout(500)
      const bytes = readFileSync(nodes.file)
      return bytes.length > 0 && String(gunzipSync(bytes)) === 'stopped'
        ? 'keeps the data'
        : 'loses data'
    },
  },
}
