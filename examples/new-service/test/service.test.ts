import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SimulatedNode, simulate } from 'gyre/sim'

// Each node runs the file that you deploy, on a simulated network and in virtual time.
const main = new URL('../src/main.js', import.meta.url)
const env = {
  STORE: 'memory',
  HOST: '0.0.0.0',
  CLUSTER_KEY: Buffer.alloc(32, 1).toString('base64'),
}
const program = (node: SimulatedNode) => node.exec(main, { env })

/** Visits as several users, so that every process owns some of them. */
async function expectVisits(node: number, count: number): Promise<void> {
  for (let user = 0; user < 10; user++) {
    const response = await fetch(`http://node-${node}:3000/visits/user-${user}`)
    assert.equal(await response.text(), `${count}\n`)
  }
}

test('the service counts every visit through a partition, a kill and a shutdown', async () => {
  await simulate({ nodes: 3, seed: 1, program }, async (world) => {
    await world.sleep(5_000)
    await expectVisits(0, 1)

    const heal = world.partition([[0], [1, 2]])
    await world.sleep(15_000)
    await expectVisits(1, 2)
    heal()
    await world.sleep(20_000)
    await expectVisits(0, 3)

    world.kill(1)
    await expectVisits(2, 4)
    world.start(1)
    await world.sleep(10_000)

    assert.equal(await world.stop(2), 0) // sends SIGTERM, and returns the exit code
    await expectVisits(1, 5)
  })
})

test('a client that retries with its Idempotency-Key through a crash is counted once', async () => {
  await simulate({ nodes: 3, seed: 1, program }, async (world) => {
    const visit = async (node: number, user: number) => {
      const headers = { 'idempotency-key': 'first-visit' }
      return (await fetch(`http://node-${node}:3000/visits/user-${user}`, { headers })).text()
    }
    await world.sleep(5_000)

    // The client loses the responses. Some visits have been counted by the time of the crash.
    for (let user = 0; user < 10; user++) {
      visit(0, user).catch(() => {})
      await world.sleep(1)
    }
    world.kill(0)

    for (let user = 0; user < 10; user++) assert.equal(await visit(1, user), '1\n')
    await expectVisits(2, 2)
  })
})
