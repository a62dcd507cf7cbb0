import t from 'tap'
import type { TaskEvent } from '../../entities/task-journal.js'
import { TaskWorkload, findTaskViolation, findUnwitnessed } from '../../entities/task-workload.js'
import { TASK_PLANTS } from '../../plants/task-plants.js'
import { streamingCheck } from '../../entities/entity-sweeps.js'
import { type Finding, testBugs } from './bug-search.js'
import { BUSY, restart, scripted } from './situations.js'

// Every entity sweep runs tasks. This file shows that their checks can fail.

const CRASH = scripted(async (world, service) => {
  const [{ node, journals }] = service.serving
  await node.run(async () => {
    await journals.get('ida').startTask('task-1')
    while ((await journals.get('ida').countSteps('task-1')) === 0) await node.sleep(10)
  })
  await restart(world, service, [0, 1])
})
const INHERITED_CALLBACK = scripted(async (world, service) => {
  const { node, journals } = service.serving.find((one) => one.journals.ring.owns('ida'))!
  await node.run(() => journals.get('ida').startTask('task-1'))
  await node.run(() => journals.get('ida').stopTask())
  await restart(world, service, [0, 1])
})
const MOVE = scripted(async (_, { serving, wanted }) => {
  const { node, cluster, journals } = serving.find((one) => one.journals.ring.owns('ida'))!
  await node.run(() => journals.get('ida').startTask('task-1'))
  wanted.delete(node.index)
  await node.run(() => cluster.leave())
})
const INTERRUPTIONS = scripted(async (world, { serving, wanted }) => {
  // One member remains, so that the tasks compete for its only place.
  const [{ node, journals }, leaving] = serving
  wanted.delete(leaving.node.index)
  await leaving.node.run(() => leaving.cluster.leave())
  const [lasting, destroyed] = ['ida', 'jon'].map((key) => journals.get(key))
  await node.run(() => Promise.all([lasting.startTask('task-1'), destroyed.startTask('task-2')]))
  await world.sleep(20)
  await node.run(() => Promise.all([lasting.stopTask(), destroyed.destroyTasks()]))
  await world.sleep(1_000)
})

const FINDINGS: Readonly<Record<string, Finding>> = {
  'runs-tasks-before-commit': [BUSY, /has had effects, but its start is not stored/],
  'drops-replaced-tasks': [BUSY, /have started, but .* have ended/],
  'never-restarts-tasks': [CRASH, /has not ended/],
  'repeats-attempts': [CRASH, /did not have a higher attempt/],
  'keeps-moved-tasks': [MOVE, /was not aborted when its entity moved/],
  'trusts-stale-runs': [BUSY, /after it was stopped, replaced or moved|has saved the steps/],
  'repeats-callbacks': [INHERITED_CALLBACK, /have started, but .* have ended|has not ended/],
  'drops-failed-callbacks': [BUSY, /have started, but .* have ended/],
  'ends-destroyed-tasks': [INTERRUPTIONS, /has had effects, but its start is not stored/],
  'ignores-max-tasks': [INTERRUPTIONS, /although maxTasks tasks were running/],
  'replays-text-twice': [streamingCheck(['calm']), /repeated: [1-9]/],
  'replays-nothing': [streamingCheck(['calm']), /missing: [1-9]/],
  'contains-no-task-errors': [
    streamingCheck(['rejection']),
    /a stray rejection of a task has ended its process/,
  ],
  'swallows-task-errors': [
    streamingCheck(['rejection']),
    /did not fail its task|did not run .* after a stray/,
  ],
  'restarts-tasks-immediately': [
    streamingCheck(['crash', 'crash']),
    /did not wait for 10000 ms after a crash/,
  ],
  'counts-handoffs-as-crashes': [
    streamingCheck(['handoff', 'handoff']),
    /after a handoff \(recent crashes: 0\)/,
  ],
  'never-forgets-crashes': [
    streamingCheck(['crash', 'calm', 'handoff', 'crash']),
    /did not run within .* after a crash/,
  ],
}

testBugs(TASK_PLANTS, FINDINGS)

t.test('the injected throws of a callback do not delay its task beyond the audit', async (t) => {
  const workload = new TaskWorkload()
  const allowed = ['a', 'a', 'a', 'b'].map((id) => workload.allowThrow(id))
  t.same(allowed, [true, true, false, true])
})

t.test('the audit checks the outcome of each task against its events', async (t) => {
  const id = 'task-1'
  const step = { kind: 'step', id, step: 0, attempt: 1, run: 1, isLate: false } as const
  const check = (middle: TaskEvent[], status: string, value = ''): string | undefined => {
    const events = [{ kind: 'start', id }, ...middle, { kind: 'end', id, status, value }] as const
    return findTaskViolation(events, [id])
  }
  t.match(check([step], 'failed', 'the call timed out'), 'the wrong outcome')
  t.match(check([step], 'completed', id), 'the wrong outcome')
  t.match(check([{ kind: 'stopped', id }], 'replaced'), 'the wrong outcome')
  t.match(check([{ ...step, isLate: true }], 'completed'), 'after it was stopped')
  t.match(check([step, step], 'completed'), 'has saved the steps [0,0]')
  t.match(findUnwitnessed([step], [step, step]), 'took effect 2 times')
})

t.test('the audit ends the delay of a task only after reported crashes', async (t) => {
  const repairsAfter = async (crashes: number, failing = ['ida']) => {
    const repairs: unknown[] = []
    const journals = {
      keys: () => failing,
      repair: async (...args: unknown[]) => repairs.push(args),
    }
    const data = JSON.stringify({ tasks: { work: [{ args: ['task-1'], crashes }] } })
    const table = { load: async () => ({ data }) }
    const problem = await new TaskWorkload().findProblem(
      journals as never,
      table as never,
      () => 'linearizable',
    )
    t.equal(problem, 'the task task-1 of "ida" has not ended')
    return repairs
  }
  t.same(await repairsAfter(1), [])
  t.same(await repairsAfter(2, []), [])
  t.same(await repairsAfter(2), [['ida', { action: 'retry' }]])
})
