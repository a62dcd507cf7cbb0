// The workload of the services that use order-kit.js. Every 2 s, a client browses four times and sends one
// order, without waiting for the responses. After the faults, each service has its own check.
import assert from 'node:assert/strict'
import { createServer } from 'node:http'

const MAX_READ_ATTEMPTS = 60
/** A correct leader can have a few requests in flight when it loses its slot. */
const MAX_STALE_EFFECTS = 4

function assertOnce(items) {
  assert.ok(items.length > 0, 'the service did nothing')
  const repeated = items.find((item, at) => items.indexOf(item) !== at)
  assert.ok(repeated === undefined, `${repeated} has taken effect twice`)
}

/** A service names its check in a line that starts with "// Check:". */
const CHECKS = {
  'unique items': async ({ read }) => assertOnce(await read('read')),
  'unique effects': ({ effects }) => assertOnce(effects),
  async 'acknowledged orders'({ read, acknowledged }) {
    const lines = await read('read')
    const lost = acknowledged.find((order) => !lines.includes(order))
    assert.ok(lost === undefined, `the acknowledged order ${lost} is missing`)
  },
  'rising tokens'({ effects }) {
    const tokens = effects.map(BigInt)
    const stale = tokens.filter((token, at) => tokens.slice(0, at).some((other) => other > token))
    for (const { length } of Map.groupBy(stale, String).values())
      assert.ok(length <= MAX_STALE_EFFECTS, 'a former leader has kept working')
  },
  async 'total balance'({ read }) {
    let total = 0
    for (const account of [0, 1, 2, 3]) total += await read(`read/${account}`)
    assert.equal(total, 400, 'the total balance has changed')
  },
}

/** Plays the API of `performEffect`, and returns the growing list of its effects. */
function playApi() {
  const [effects, keys] = [[], new Set()]
  createServer(({ url }, response) => {
    const [name, key] = url.split('/').slice(2)
    if (!keys.has(key)) effects.push(name)
    keys.add(key)
    response.end('true')
  }).listen(80, 'api.test')
  return effects
}

/** Resolves with undefined after a failure, in which case the request may or may not have taken effect. */
function post(node, path) {
  const request = { method: 'POST', signal: AbortSignal.timeout(40_000) }
  return fetch(`http://node-${node % 3}:3000/${path}`, request)
    .then((response) => (response.ok ? response.json() : undefined))
    .catch(() => {})
}

export async function runOrderWorkload(world, check) {
  const effects = playApi()
  const [acknowledged, requests] = [[], []]
  async function order(id) {
    if ((await post(id, `order/${id}`)) !== undefined) acknowledged.push(String(id))
  }
  async function read(path) {
    for (let attempt = 0; attempt < MAX_READ_ATTEMPTS; attempt++, await world.sleep(1_000)) {
      const result = await post(attempt, path)
      if (result !== undefined) return result
    }
    assert.fail(`after the faults, /${path} never responds`)
  }

  await world.sleep(3_000)
  for (let step = 0; world.now < 60_000; step++, await world.sleep(500)) {
    void post(step, `browse/user-${step % 5}`)
    if (step % 4 === 0) requests.push(order(step / 4))
  }
  await world.healed()
  await Promise.all(requests)
  await world.sleep(20_000)
  await CHECKS[check]({ effects, acknowledged, read })
}
