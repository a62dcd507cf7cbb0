import { join } from 'node:path'
import { simulate } from 'gyre/sim'
import t from 'tap'
import { project } from '../package/consumers/project.js'
import { BLOCKS } from './blocks.js'

// A ring without workers or without a quorum emits no fault, so it is not enough that the examples of
// docs/guides/background-jobs.md run without errors. These tests check that the work is done.

/** The functions that the guide leaves to its reader. Each prints when its work starts and stops. */
const STUBS = `
function work(signal) {
  console.log('start')
  return new Promise((resolve) => (signal.onabort = () => resolve(console.log('stop'))))
}
const [lead, processNextJob, insertJob] = [work, (slot, signal) => work(signal), () => {}]
const follow = processNextJob
async function listFeeds() {
  await new Promise((resolve) => setTimeout(resolve, Number(process.env.LOAD_MS)))
  return Array.from({ length: 60 }, (_, at) => 'feed ' + at)
}
`

const MEMBER = `import { joinCluster } from 'gyre'
const cluster = await joinCluster()
`

/** Runs the example that contains `text` on one node for each environment. */
function runExample(t, text, environments, main) {
  const { code } = BLOCKS.find(
    (block) => block.where.includes('/background-jobs.md') && block.code.includes(text),
  )
  const member = code.includes('joinCluster') ? '' : MEMBER
  const file = join(project(t, { 'main.mjs': STUBS + member + code }), 'main.mjs')
  const program = (node) => node.exec(file, { env: environments[node.index] })
  return simulate({ nodes: environments.length, seed: 1, program }, main)
}

function countWorkers(world, index) {
  const count = (word) => world.node(index).output.filter((line) => line === word).length
  return count('start') - count('stop')
}

t.test('every slot has a worker although a producer opens the ring', (t) => {
  return runExample(t, 'insertJob', [{ ROLE: 'worker' }, { ROLE: 'worker' }, {}], async (world) => {
    await world.sleep(10_000)
    t.equal(world.node(2).cluster.members.length, 3)
    t.equal(countWorkers(world, 0) + countWorkers(world, 1), 32)
  })
})

t.test('one leader is elected, and is replaced when it is isolated', (t) => {
  const nodes = [0, 1, 2]
  const environments = nodes.map((index) => ({ MEMBER_ID: `api-${index + 1}` }))
  return runExample(t, 'lead(signal)', environments, async (world) => {
    const findLeaders = () => nodes.filter((index) => countWorkers(world, index) > 0)
    await world.sleep(10_000)
    const before = findLeaders()
    t.equal(before.length, 1)
    world.partition([before, nodes.filter((index) => index !== before[0])])
    await world.sleep(10_000)
    t.equal(findLeaders().length, 1)
    t.notSame(findLeaders(), before)
  })
})

t.test('no key loses its worker while a new member loads its list', (t) => {
  const environments = [{ LOAD_MS: '0' }, { LOAD_MS: '0' }, { LOAD_MS: '30000' }]
  return runExample(t, 'listFeeds', environments, async (world) => {
    await world.sleep(10_000)
    let idleSeconds = 0
    for (let second = 0; second < 30; second++, await world.sleep(1_000)) {
      const running = countWorkers(world, 0) + countWorkers(world, 1) + countWorkers(world, 2)
      if (running < 60) idleSeconds++
    }
    t.ok(idleSeconds <= 1, 'at most one sample falls into a handoff')
    t.ok(countWorkers(world, 2) > 0, 'the new member has received keys')
  })
})
