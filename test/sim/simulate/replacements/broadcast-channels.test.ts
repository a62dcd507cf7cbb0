/* oxlint-disable unicorn/require-post-message-target-origin -- a channel has no origin */
import threads from 'node:worker_threads'
import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { running } from '../../exec/programs.js'

const ECHO = {
  'echo.cjs': `const channel = new BroadcastChannel('room')
    channel.onmessage = ({ data }) => {
      console.log(data)
      channel.postMessage(data + ' ' + process.env.HOSTNAME)
    }`,
}
const openPorts = () => process.getActiveResourcesInfo().filter((name) => name === 'MessagePort')

function listen(name = 'room') {
  const [channel, heard] = [new BroadcastChannel(name), []]
  channel.addEventListener('message', ({ data }) => heard.push(data))
  return { channel, heard }
}

t.test('a channel connects a process with the test until the process ends', async (t) => {
  const [before, RealChannel] = [openPorts(), BroadcastChannel]
  const main = async (world) => {
    const { channel, heard } = listen()
    channel.postMessage('a')
    await world.sleep(1_000)
    t.same([world.node(0).output, world.node(1).output], [['a'], ['a']])
    world.kill(0)
    channel.postMessage('b')
    await world.sleep(1_000)
    return heard
  }
  t.same((await running(t, ECHO, main, { nodes: 2 })).toSorted(), [
    'a node-0',
    'a node-1',
    'b node-1',
  ])
  await new Promise((resolve) => setTimeout(resolve, 1))
  t.same(openPorts(), before, 'no channel keeps Node.js running')
  t.same([BroadcastChannel, threads.BroadcastChannel], [RealChannel, RealChannel])
})

t.test('a channel from outside the simulation reaches the processes and the test', async (t) => {
  const outer = listen()
  t.teardown(() => outer.channel.close())
  const inner = await running(t, ECHO, async (world) => {
    const { heard } = listen()
    outer.channel.postMessage('a')
    await world.sleep(1_000)
    return heard
  })
  t.same([outer.heard, inner], [['a node-0'], ['a', 'a node-0']])
})

t.test('the channels of one process reach each other, through either class', async (t) => {
  const source = `const { BroadcastChannel: Imported } = require('node:worker_threads')
    class Named extends Imported {}
    const own = new Named('own')
    own.onmessage = ({ data }) => console.log(data, own.name, own instanceof BroadcastChannel)
    new BroadcastChannel('own').postMessage('once')
    try { new BroadcastChannel() } catch ({ code }) { console.log(code) }`
  t.same(await running(t, { 'own.cjs': source }), ['ERR_MISSING_ARGS', 'once own true'])
})

t.test('functions that run as processes, and concurrent simulations, are separate', async (t) => {
  const run = (seed) =>
    simulate({ nodes: 2, seed }, async (world) => {
      const all = [listen(), world.node(0).run(listen), world.node(1).run(listen)]
      await world.sleep(10)
      all[1].channel.postMessage(seed)
      await world.sleep(1_000)
      return all.map(({ heard }) => heard.join())
    })
  t.same(await Promise.all([run(1), run(2)]), [
    ['1', '', ''],
    ['2', '', ''],
  ])
})

t.test('only a referenced channel keeps its process running, until a stop', async (t) => {
  for (const [calls, isUp] of [
    ['', true],
    ['.unref()', false],
    ['.unref().ref()', true],
    ['.close()', false],
  ]) {
    const source = `process.on('SIGTERM', () => {}); new BroadcastChannel('a')${calls}`
    const main = async (world) => [world.node(0).up, await world.stop(0)]
    t.same(await running(t, { 'a.cjs': source }, main), [isUp, 0], calls)
  }
})
