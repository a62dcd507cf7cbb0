import { fork } from 'node:child_process'
import t from 'tap'
import { until } from '../support/until.js'
import { built } from './releases.js'

const [NEW, OLD] = [process.cwd(), built('82a4037')]
const keys = Buffer.alloc(32, 1).toString('base64')

/** Kills the last of four processes five times, and resolves with the kills that have lost state. */
async function runLoop(t, builds, hasNewIds = false) {
  const [children, reports] = [[], []]
  const sum = (field) => reports.reduce((total, report) => total + report[field], 0)
  const isComplete = ({ hosts, settled }) =>
    settled &&
    hosts.length === reports.length &&
    reports.every(({ instance }) => hosts.includes(instance))
  const everySlotHasAnOwner = () => until(() => reports.every(isComplete) && sum('owned') === 16)
  async function start(index, id = `member-${index}`) {
    const seeds = reports.map(({ endpoint }) => endpoint)
    const options = { id, keys, seeds, crashProbation: builds[index] === NEW || undefined }
    const args = [builds[index], JSON.stringify(options)]
    const child = fork('test/cluster/outliers/stateful-member.js', args, { execArgv: [] })
    t.teardown(() => child.kill('SIGKILL'))
    children[index] = child.on('message', (report) => (reports[index] = report))
    await until(() => index in reports)
    await everySlotHasAnOwner()
  }
  for (const index of builds.keys()) await start(index)
  const losses = []
  for (let kill = 1; kill <= 5; kill++) {
    children[3].removeAllListeners('message').kill('SIGKILL')
    reports.pop()
    const before = sum('lost')
    await everySlotHasAnOwner()
    await start(3, hasNewIds ? `new-${kill}` : undefined)
    if (sum('lost') > before) losses.push(kill)
  }
  return losses
}

t.test('only the first two of five kills lose state', async (t) => {
  t.same(await runLoop(t, [NEW, NEW, NEW, NEW]), [1, 2])
})

t.test('only the first two kills lose state if each process has a new id', async (t) => {
  t.same(await runLoop(t, [NEW, NEW, NEW, NEW], true), [1, 2])
})

t.test('hosts of 0.6.0 respect a probation, and every slot keeps an owner', async (t) => {
  t.same(await runLoop(t, [OLD, OLD, NEW, NEW]), [1, 2])
})

t.test('there is no probation if all peers run 0.6.0', async (t) => {
  t.same(await runLoop(t, [OLD, OLD, OLD, NEW]), [1, 2, 3, 4, 5])
})
