// The workload of the services that use service-kit.js. A client adds an id every 500 ms, and every
// acknowledged id must exist exactly once. After the faults, every node must accept writes again.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { simulate } from 'gyre/sim'
import { playDatabase } from './database.js'
import { runOrderWorkload } from './order-workload.js'

const KEYS = ['ann', 'bob', 'cy', 'di']
/** This time covers a TCP retransmission after the longest possible partition. */
const MAX_RECOVERY_MS = 90_000

/**
 * Simulates a service, such as `tuning/early-ack`, with further options of `simulate`. Resolves with
 * the error of the run, or with undefined if the run passes.
 */
export async function failureOf(service, { hasBug, ...options }) {
  const file = new URL(`${service}.js`, import.meta.url)
  const source = readFileSync(file, 'utf8')
  const contract = /^\/\/ Contract: (.*)/m.exec(source)?.[1] ?? ''
  const check = /^\/\/ Check: (.*)/m.exec(source)?.[1]
  const test = (world) => (check ? runOrderWorkload(world, check) : runWorkload(world, contract))
  const env = { BUG: hasBug ? '1' : '', DATA: mkdtempSync(join(tmpdir(), 'gyre-bugs-')) }
  const program = (node) => node.exec(file, { env })
  return simulate({ nodes: 3, program, ...options }, test)
    .catch((error) => error)
    .finally(() => rmSync(env.DATA, { recursive: true }))
}

async function call(node, path) {
  const signal = AbortSignal.timeout(2_000)
  const response = await fetch(`http://node-${node}:3000/${path}`, { signal })
  assert.equal(response.status, 200)
  return response.json()
}

async function runWorkload(world, contract) {
  playDatabase()
  const acknowledged = new Map(KEYS.map((key) => [key, []]))
  let lastId = 0

  // `add` and `check` resolve with a problem, or with undefined if there is none.
  function add(node, key) {
    const id = ++lastId
    return call(node, `add/${key}/${id}`).then(
      () => void acknowledged.get(key).push(id),
      () => 'unavailable',
    )
  }
  async function check(node, key, lastRepeatableId) {
    const ids = await call(node, `read/${key}`).catch(() => {})
    if (ids === undefined) return 'unavailable'
    const lost = acknowledged.get(key).find((id) => !ids.includes(id))
    if (lost) return `the acknowledged id ${lost} is missing`
    const repeated = ids.find((id, at) => id > lastRepeatableId && ids.indexOf(id) !== at)
    return repeated && `the id ${repeated} exists twice`
  }
  async function retry(attempt) {
    const endMs = world.now + MAX_RECOVERY_MS
    for (let problem; (problem = await attempt()); await world.sleep(2_000))
      assert.ok(world.now < endMs, `after the faults: ${problem}`)
  }
  const lastRepeatableId = () => (contract.includes('repeats') ? lastId : 0)

  for (let i = 0; world.now < 60_000; i++, await world.sleep(500)) {
    const key = KEYS[Math.floor(Math.random() * KEYS.length)]
    await add(i % 3, key)
    if (contract.includes('eventual') || i % 2 === 1) continue
    const problem = await check((i + 1) % 3, key, lastRepeatableId())
    if (problem && problem !== 'unavailable') assert.fail(problem)
  }
  await world.healed()
  await world.sleep(20_000)
  const lastIdOfFaults = lastRepeatableId()
  const pairs = KEYS.flatMap((key) => [0, 1, 2].map((node) => [node, key]))
  for (const [node, key] of pairs) await retry(() => add(node, key))
  await world.sleep(2_000)
  for (const [node, key] of pairs) await retry(() => check(node, key, lastIdOfFaults))
}
