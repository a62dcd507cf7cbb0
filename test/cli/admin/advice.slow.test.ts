import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import '../../../lib/cli/admin/direct-dispatcher.js'
import '../../../lib/cli/admin/entity-commands.js'
import '../../../lib/cli/admin/queue-commands.js'
import '../../../lib/cli/admin/task-commands.js'
import { run } from '../../../lib/cli/dispatch.js'
import { Entity, EntityTask, entities, queue } from '../../../lib/entities/index.js'
import { observe } from '../../../lib/observe/index.js'
import { schedule } from '../../../lib/schedules/index.js'
import { simulate } from '../../../sim/index.js'
import { never } from '../../entities/members.js'
import { FakeTerminal } from '../terminal.js'

// Provokes each problem of queues, tasks and schedules, runs the commands of its advice, and sees it end.

const DAY_S = 86_400
const KEY = "it's <b>$(x)</b>"
const WORD = String.raw`(?:'[^']*'|\\'|[^\s,;'])+`
const COMMAND = new RegExp(`(?<=\\bgyre )\\w+(?: (?!(?:and|finds)\\b)${WORD})+`, 'g')
const tokenFile = join(t.testdir(), 'token')
writeFileSync(tokenFile, 'a token of sixteen characters', { mode: 0o600 })

/** Each kind registers work that calls `work`, and returns the type and a function that starts the work. */
const KINDS = {
  queue(cluster, store, work, retry?) {
    const type = queue(cluster, 'mails', work, { store, retry })
    return { type, start: () => type.get(KEY).add('a job') }
  },
  task(cluster, store, work, retries = 20) {
    class Cart extends Entity {
      state = {}
      task = new EntityTask(this, 'mail', work, undefined, { retries, runOn: 'any' })
      order() {
        this.task.start()
      }
    }
    const type = entities(cluster, 'carts', Cart, { store, taskGroup: (key) => key })
    return { type, start: () => type.get(KEY).order() }
  },
  schedule(cluster, store, work) {
    schedule(cluster, 'billing', '@daily', work, { store })
    const { type } = cluster[Symbol.for('gyre.attachments')].values.get('scheduler')
    return { type, start: (world) => world.stepClock(0, DAY_S) }
  },
}

const fail = () => Promise.reject(new Error('the API is down'))
const drain = ({ cluster }) => cluster.setTraits({ weight: 0 })
const undrain = ({ cluster }) => cluster.setTraits({ weight: 1 })
const pauseForDays =
  (selector) =>
  async ({ type, world }) => {
    await type.tasks.pause(selector)
    world.stepClock(0, 2 * DAY_S)
  }

/** `verbs` selects the commands that end the problem, in the output of the commands that its text advises. */
const CASES: Record<string, any> = {
  'a failing job is set aside': {
    kind: 'queue',
    work: fail,
    code: 'TASKS_FAILING',
    verbs: ['show', 'set-aside', 'discard'],
  },
  'a failing job is retried': {
    kind: 'queue',
    work: fail,
    code: 'TASKS_FAILING',
    verbs: ['show', 'retry'],
    afterMs: 100_000,
  },
  'a job is replayed': { kind: 'queue', work: fail, option: () => false, code: 'TASKS_FAILED' },
  'a job cannot start': {
    kind: 'queue',
    before: drain,
    code: 'TASKS_STUCK',
    afterMs: 100_000,
    verbs: ['show', 'set-aside', 'discard'],
  },
  'a queue stays paused': { kind: 'queue', before: pauseForDays({}), code: 'TASKS_PAUSED' },
  'a task keeps failing': { kind: 'task', work: fail, code: 'TASKS_FAILING' },
  'a task has failed': { kind: 'task', work: fail, option: 0, code: 'TASKS_FAILED' },
  'a task cannot start': {
    kind: 'task',
    before: drain,
    fix: undrain,
    code: 'TASKS_STUCK',
    afterMs: 100_000,
  },
  'a task stays paused': {
    kind: 'task',
    before: pauseForDays({ name: 'mail' }),
    code: 'TASKS_PAUSED',
  },
  'a group stays paused': {
    kind: 'task',
    before: pauseForDays({ group: KEY }),
    code: 'TASKS_PAUSED',
  },
  'a schedule keeps failing': { kind: 'schedule', work: fail, code: 'SCHEDULES_FAILING' },
  'a run has failed': { kind: 'schedule', work: fail, code: 'TASKS_FAILED', afterMs: 600_000 },
  'a run cannot start': {
    kind: 'schedule',
    work: (scene) => (drain(scene), fail()),
    code: 'TASKS_STUCK',
    afterMs: 100_000,
  },
  'a run hangs': {
    kind: 'schedule',
    work: never,
    before: ({ world }) => world.stepClock(0, DAY_S),
    code: 'SCHEDULES_BEHIND',
  },
}

/** Splits a command into its arguments, as a shell does. */
function argumentsOf(command: string): string[] {
  const words = command.match(new RegExp(WORD, 'g'))
  return words.map((word) => word.replace(/'([^']*)'|\\(')/g, '$1$2'))
}

for (const [
  title,
  { kind, work, option, before, fix, code, verbs = [], afterMs = 25_000 },
] of Object.entries(CASES)) {
  t.test(`the advice works if ${title}`, async (t) => {
    await simulate({ nodes: 1, seed: 1 }, async (world) => {
      const node = world.node(0)
      const [cluster] = await world.joinAll()
      cluster.on('fault', () => {})
      let isFixed = false
      const store = { ...node.store.entities, shared: true }
      const { type, start } = node.run(() =>
        KINDS[kind](cluster, store, () => isFixed || work?.({ cluster }), option),
      )
      const server = node.run(() => observe(cluster, { tokenFile }))
      await node.run(() => server.listen('127.0.0.1:9700'))
      const problems = () =>
        node
          .run(() => cluster.status().troubles)
          .filter((one) => /^(TASKS|SCHEDULES)_/.test(one.code))
      /** Runs a command, and returns the commands in its output. */
      const follow = async (command: string, ...flags: string[]): Promise<string[]> => {
        const terminal = new FakeTerminal()
        const exitCode = await node.run(() => run([...argumentsOf(command), ...flags], terminal))
        const isStatus = command.startsWith('status')
        t.equal(isStatus ? 0 : exitCode, 0, `gyre ${command}`, { errors: terminal.errors })
        await world.sleep(1_000)
        return terminal.lines.join(isStatus ? '' : '\n').match(COMMAND) ?? []
      }
      const connection = ['--member', 'http://127.0.0.1:9700', '--token-file', tokenFile]

      await world.sleep(5_000)
      await node.run(() => before?.({ cluster, type, world }))
      await start(world)
      await world.sleep(afterMs)
      t.same(
        problems().map((one) => one.code),
        [code],
      )
      const [{ message, publicMessage = message, help }] = problems()
      t.notMatch(`${publicMessage} ${help}`, '<b>', 'a reader without the token sees no key')
      if (kind === 'schedule') t.match(message, /^the schedule "billing" /)

      isFixed = !verbs.includes('set-aside')
      node.run(() => fix?.({ cluster }))
      let advised = []
      for (const command of `${message}; ${help}`.match(COMMAND))
        advised = await follow(command, ...connection)
      for (const verb of verbs) {
        const command = advised.find((one) => one.startsWith(`queues ${verb}`))
        const output = await follow(command)
        advised =
          verb === 'show'
            ? output
            : await follow(`queues show mails '${KEY.replace("'", "'\\''")}'`, ...connection)
      }
      await world.sleep(verbs.length > 0 ? 1_000 : 70_000)
      t.same(problems(), [])
      await node.run(() => server.close())
    })
  })
}
