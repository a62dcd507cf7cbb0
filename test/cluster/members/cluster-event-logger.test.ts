import { Console } from 'node:console'
import { EventEmitter } from 'node:events'
import { PassThrough } from 'node:stream'
import { pino } from 'pino'
import t from 'tap'
import type { Member } from '../../../lib/cluster/members/member.js'
import { ClusterEventLogger } from '../../../lib/cluster/members/cluster-event-logger.js'
import type { LogFields, Logger } from '../../../lib/index.js'
import { systemRuntime, EventNotifier } from '../../../lib/runtime/index.js'
import { simulate } from '../../../sim/index.js'

/**
 * Returns a pino logger and the entries that it has written, without timestamp, pid and hostname.
 */
function log(): { readonly logger: Logger; readonly lines: LogFields[] } {
  const lines: LogFields[] = []
  const write = (line: string): void => void lines.push(JSON.parse(line) as LogFields)
  return { logger: pino({ base: null, timestamp: false, level: 'debug' }, { write }), lines }
}

t.test('membership and ring events are logged with a message and structured fields', async (t) => {
  const { logger, lines } = log()
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const [a, b, c] = [
      await world.join(0, { id: 'a', cluster: 'shop', logger }),
      await world.join(1, { id: 'b', cluster: 'shop' }),
      await world.join(2, { id: 'c', cluster: 'shop' }),
    ]
    for (const one of [a, b, c]) one.ring('jobs', { slots: 16 })
    await world.until(() => a.members.length === 3, 20_000)
    await world.sleep(2_000)
    world.crash(1)
    await world.until(() => a.members.length === 2, 20_000)
    await world.sleep(2_000)
    await a.leave()
  })
  const INFO = 30
  const told = lines.filter(({ level }) => level === INFO).map(({ msg }) => msg)
  t.match(told.slice(0, 2), [
    /^gyre: joined the cluster at .* \(live members: 1\)$/,
    /^gyre: no other member/,
  ])
  t.ok(told.includes('gyre: b: absent → alive'))
  t.ok(told.includes('gyre: b: suspect → faulty'))
  t.match(told.join('\n'), /ring "jobs": \d+ slots released \(moved\)/)
  t.match(told.join('\n'), /ring "jobs": \d+ slots acquired \(failure\)/)
  t.same(told.slice(-1), ['gyre: this member has shut down'])
  const death = lines.find(({ state }) => state === 'faulty')
  t.match(death, { cluster: 'shop', by: 'a', event: 'member', member: 'b', was: 'suspect' })
})

t.test('a logger that expects the message as its first argument receives the message', (t) => {
  const lines: string[] = []
  const info = (text: unknown): void => void lines.push(`${text as string}`)
  const notifier = new EventNotifier(new EventEmitter(), { info, warn: info, error: info })
  notifier.log('info', { event: 'joined' }, 'joined')
  t.same(lines, ['gyre: joined'])
  t.end()
})

t.test('a mass failure is summarised in a few log lines', (t) => {
  const { logger, lines } = log()
  const due: (() => void)[] = []
  const after = (_ms: number, callback: () => void): (() => void) => {
    due.push(callback)
    return () => {}
  }
  let now = 0
  const runtime = { ...systemRuntime, now: () => now, after }
  const operatorLog = new ClusterEventLogger({
    runtime,
    notifier: new EventNotifier(new EventEmitter(), logger),
  })
  const gone = { id: 'x\ny', state: 'faulty', endpoint: '10.0.0.1:1' } as Member
  operatorLog.member(gone, 'suspect')
  operatorLog.degraded(gone)
  t.same(lines, [], 'changes before the join are not logged')
  operatorLog.open({ ...gone, id: 'a' }, 1_000)
  for (let n = 0; n < 500; n++) operatorLog.member(gone, 'suspect')
  t.equal(lines.length, 21)
  for (let n = 0; n < 21; n++) operatorLog.member({ ...gone, state: 'suspect' }, 'alive')
  t.equal(lines.length, 41, 'suspicions and deaths have separate limits')
  due.shift()?.()
  t.match(lines.slice(41), [
    { event: 'members', members: 480, msg: 'gyre: 480 more members: suspect → faulty' },
    { level: 20, members: 1 },
  ])
  now = 1_000
  operatorLog.member(gone, 'suspect')
  t.match(
    lines.slice(43),
    [{ msg: /^gyre: x\\ny: suspect → faulty$/ }],
    'a line break in an id is escaped',
  )
  operatorLog.degraded({ ...gone, degraded: true })
  operatorLog.degraded({ ...gone, degraded: false })
  t.match(lines.slice(44), [{ msg: /: slow$/ }, { msg: /: no longer slow$/ }])
  t.end()
})

t.test('a logger that throws or rejects causes only a process warning', async (t) => {
  const fails = (): never => {
    throw new Error('the disk is full')
  }
  const rejects = async (): Promise<void> => fails()
  const notifier = new EventNotifier(new EventEmitter(), {
    info: fails,
    warn: rejects,
    error: fails,
  })
  for (const level of ['info', 'warn'] as const) {
    const warned = new Promise<Error>((resolve) => void process.once('warning', resolve))
    notifier.log(level, {}, 'something')
    t.match(await warned, { message: 'gyre: the logger threw: the disk is full' })
  }
  notifier.log('debug', {}, 'what this logger does not take')
})

t.test('a logger may call leave() on the member', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const info = ({ event }: LogFields): void => {
      if (event === 'member' || event === 'leaving') void a.leave()
    }
    const logger = { info, warn: info, error: info }
    const a = await world.join(0, { logger })
    await world.join(1)
    await world.until(() => a.closed, 20_000)
    t.ok(a.closed)
  })
})

t.test('a Console logger receives plain messages', async (t) => {
  const written = new PassThrough()
  const logger = new Console(written, written)
  await simulate({ nodes: 1 }, async (world) => {
    const a = await world.join(0, { logger })
    a.on('closed', () => {
      throw new Error('mine')
    })
    a.log('debug', {}, 'a detail')
    await a.leave()
  })
  const text = String(written.read(written.readableLength))
  t.match(text, /^gyre: joined the cluster at .*\ngyre: a detail\n/)
  t.match(text, /\ngyre: a listener of "closed" threw: mine\n/)
})
