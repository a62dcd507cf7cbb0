import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { sleep, withMembers } from '../members.js'
import { openQueue, queueOn } from '../queues/queues.js'

// Each job passes its id to calls, of which those named "down" throw for 20 s. The mail server is down for 90 s.

const TENANTS = ['up 1', 'down 1', 'up 2', 'down 2']
const ALL = 'down 1,down 2,up 1,up 2'
const raise = (reason) => Promise.reject(reason)
const ADVICE = /keeps receiving "down".*throw its error in an AggregateError/

async function errorsOf(call) {
  const errors = []
  for (const name of TENANTS) await call(name).catch((error) => errors.push(error))
  return errors
}

const fallBack = (call) => call('down wallet').catch(() => call('card'))
const note = (call, wrap) =>
  call('down').catch((error) => call('note').then(() => raise(wrap(error))))
const sumUp = (call, wrap) =>
  errorsOf(call).then((errors) => errors.length > 0 && raise(wrap(errors)))

/** Each handler with its effects, and with the seconds within which it finishes. */
const JOBS: Record<string, [(call, mail) => Promise<unknown>, string, number]> = {
  'a fallback': [(call, mail) => fallBack(call).then(mail), 'card', 200],
  'a fallback in an attempt that outlasts the error': [
    (call, mail) =>
      fallBack(call).then(() => mail().catch((error) => sleep(70_000).then(() => raise(error)))),
    'card',
    200,
  ],
  'an error that is passed on': [(call) => call('down'), 'down', 45],
  'an error as a cause': [
    (call) => call('down').catch((cause) => raise(new Error('failed', { cause }))),
    'down',
    45,
  ],
  'three tries in one attempt': [
    (call) =>
      call('down')
        .catch(() => call('down'))
        .catch(() => call('down')),
    'down',
    45,
  ],
  'a loop with an AggregateError': [
    (call) => sumUp(call, (errors) => new AggregateError(errors)),
    ALL,
    45,
  ],
  'a note with an AggregateError': [
    (call) => note(call, (error) => new AggregateError([error])),
    'down,note',
    45,
  ],
  'concurrent calls': [(call) => Promise.all(TENANTS.map(call)), ALL, 160],
  'a new error without a cause': [
    (call) => call('down').catch(() => raise(new Error('failed'))),
    'down',
    90,
  ],
}

/** gyre cannot tell these handlers from a fallback. Each receives the function that wraps its errors. */
const BLOCKED = {
  'a loop with a summary': [sumUp, ALL],
  'a note that is followed by the same error': [note, 'down,note'],
}

async function openTargets(members) {
  const { world } = members
  const startedAt = world.now
  class Target extends Entity {
    state = 0
    act() {
      if (this.key.includes(':down') && world.now < startedAt + 20_000) throw new Error('down')
      effects.getOrInsert(this.key.split(':')[0], []).push(this.key.split(':')[1])
      this.state++
    }
  }
  const effects = new Map<string, string[]>()
  const [targets] = await members.open('targets', Target)
  return {
    callOf:
      ({ key, id }) =>
      (name) =>
        targets.get(`${key}:${name}`, { callId: id }).act(),
    effectsOf: (key) => effects.get(key)?.toSorted().join(),
    ageMs: () => world.now - startedAt,
  }
}

t.test(
  'an error is kept if a job has acted on it, and forgotten if the job has passed it on',
  (t) =>
    withMembers(1, async (members, world) => {
      const { callOf, effectsOf, ageMs } = await openTargets(members)
      const mail = async () => ageMs() < 90_000 && raise(new Error('no mail'))
      const doneAt = {}
      const [jobs] = await openQueue(members, async (_, context) => {
        await JOBS[context.key][0](callOf(context), mail)
        doneAt[context.key] = ageMs()
      })
      for (const key of Object.keys(JOBS)) await jobs.get(key).add(0)
      await world.sleep(200_000)
      for (const [key, [, effects, limitS]] of Object.entries(JOBS))
        t.same([effectsOf(key), doneAt[key] < 1_000 * limitS], [effects, true], key)
    }),
)

for (const [title, [handle, effects]] of Object.entries(BLOCKED)) {
  t.test(`${title} is blocked until the edit that the fault names`, (t) =>
    withMembers(1, async (members, world) => {
      const { callOf, effectsOf } = await openTargets(members)
      let wrap = (errors) => (Array.isArray(errors) ? new Error('some have failed') : errors)
      const jobs = queueOn(members, 0, (_, context) => handle(callOf(context), wrap))
      await jobs.get('key').add(0)
      await world.sleep(200_000)
      t.equal((await jobs.get('key').status()).jobs, 1)
      t.ok(members.faults.some(({ message }) => ADVICE.test(message)))
      wrap = (errors) => new AggregateError([errors].flat())
      await world.sleep(160_000)
      t.same([effectsOf('key'), (await jobs.get('key').status()).jobs], [effects, 0])
    }),
  )
}
