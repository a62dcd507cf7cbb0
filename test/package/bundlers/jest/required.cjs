// Tests that Jest runs as CommonJS.
const timers = require('node:timers/promises')
const { joinCluster } = require('gyre')
const { observe } = require('gyre/observe')
const { simulate } = require('gyre/sim')

test('real members form a cluster and serve the status page', async () => {
  const first = await joinCluster({ thread: true })
  const second = await joinCluster({ seeds: [first.self.endpoint] })
  const admin = observe(first)
  try {
    first.handle('echo', (message) => message.body)
    const response = await second.request(first.id, 'echo', Buffer.from('hello'))
    expect(Buffer.from(response).toString()).toBe('hello')
    expect(await (await fetch(await admin.listen())).text()).toContain('<script>')
  } finally {
    await Promise.all([admin.close(), first.close(), second.close()])
  }
}, 30_000)

test('a simulated member detects a crash', async () => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const [first] = await world.joinAll()
    world.kill(2)
    await world.until(() => first.members.length === 2, 10_000)
  })
}, 30_000)

test('a timer runs in virtual time', async () => {
  let hasFired = false
  const program = () => timers.setTimeout(10_000).then(() => (hasFired = true))
  await simulate({ nodes: 1, seed: 1, program }, (world) => world.sleep(30_000))
  expect(hasFired).toBe(true)
})
