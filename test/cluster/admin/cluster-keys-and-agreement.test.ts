import type { Member } from '../../../lib/cluster/members/member.js'
import { NO_TRAITS } from '../../../lib/cluster/members/traits.js'
import {
  agree,
  handleViewRequest,
  VIEW_TOPIC,
} from '../../../lib/cluster/diagnostics/view-comparison.js'
import { ClusterKeys } from '../../../lib/cluster/admin/cluster-keys.js'
import { type Runtime, systemRuntime } from '../../../lib/runtime/index.js'
import { parseKey, Keyring, newKey } from '../../../lib/network/encryption/index.js'
import { endpoint } from '../../membership/core/rig.js'
import t from 'tap'

/** A runtime whose timers fire immediately. */
const runtime: Runtime = {
  ...systemRuntime,
  after: (_ms, callback) => {
    callback()
    return () => {}
  },
}

const member = (id: string, at: number): Member => {
  return {
    ...NO_TRAITS,
    id,
    endpoint: endpoint(at),
    state: 'alive',
    isSelf: false,
  } as unknown as Member
}

t.test('a key rotation includes members that respond late or join while it runs', async (t) => {
  const [old, next] = [newKey(), newKey()].map((key) => parseKey(key))
  const keyring = new Keyring([old])
  const peers = [member('b', 2)]
  const asked: string[] = []
  const keys = new ClusterKeys({
    keyring,
    runtime,
    notifier: { log() {} },
    roster: { all: () => peers },
    driver: {
      askKeyChange(_to, { op, target }) {
        asked.push(`${op} ${Buffer.from(target).toString()}`)
        if (peers.length === 1) peers.push(member('c', 3))
        return Promise.resolve(asked.length < 4 ? 'not yet' : '')
      },
    },
  })
  await keys.rotate(next.bytes)
  t.same([keys.ids, keys.used], [[next.id], next.id])
  t.same(
    asked.filter((one) => one.endsWith('c')).slice(-3),
    ['install c', 'use c', 'only c'],
    'a new member goes through all steps',
  )
})

t.test('a key rotation that failed halfway can be resumed', async (t) => {
  const [old, next] = [newKey(), newKey()].map((key) => parseKey(key))
  const keyring = new Keyring([old])
  let deaf = true
  const keys = new ClusterKeys({
    keyring,
    runtime,
    notifier: { log() {} },
    roster: { all: () => [member('b', 2)] },
    driver: {
      askKeyChange: (_to, { op }) => {
        return Promise.resolve(op === 'use' && deaf ? 'it does not answer' : '')
      },
    },
  })
  await t.rejects(keys.rotate(next.bytes), {
    code: 'KEYS_INCOMPLETE',
    message: /could not complete the "use" step/,
  })
  t.same([keys.ids, keys.used], [[old.id, next.id], next.id], 'the old key is still accepted')
  deaf = false
  await keys.rotate(next.bytes)
  t.same([keys.ids, keys.used], [[next.id], next.id])
})

t.test('agree() groups members by their view of the cluster', async (t) => {
  const members = Array.from({ length: 28 }, (_, at) => member(`m${100 + at}`, at + 1))
  const self = { ...members[0], isSelf: true } as Member
  const live = [self, ...members.slice(1)]
  const seenBy = (at: number): Member[] => {
    // The first three members share one view, and each of the remaining members sees a different
    // suspect. Members that have left must not affect the comparison.
    const gone = { ...member(`gone-${at}`, 90), state: 'left' } as Member
    return [
      gone,
      ...live.map((one, place) => {
        return place === at && at > 2 ? ({ ...one, state: 'suspect' } as Member) : one
      }),
    ]
  }
  const bad = new Map([
    ['m125', '{'],
    ['m126', '[["m100","well"]]'],
  ])
  const agreement = await agree({ all: () => seenBy(0), live: () => live }, {
    callInternal: async (id: string, topic: string, question: Uint8Array) => {
      t.equal(topic, VIEW_TOPIC)
      if (id === 'm127') throw new Error('it does not answer')
      const lie = bad.get(id)
      if (lie !== undefined) return Buffer.from(lie)
      return handleViewRequest({ all: () => seenBy(Number(id.slice(1)) - 100) }, question)
    },
  } as unknown as Parameters<typeof agree>[1])
  const [most, ...others] = agreement.views
  t.same(most.observers, ['m100', 'm101', 'm102'])
  t.same(most.states, Object.fromEntries(live.map(({ id }) => [id, 'alive'])))
  t.same(agreement.silent, ['m127'])
  t.equal(others.length, 24)
  t.equal(
    agreement.views.filter(({ states }) => states).length,
    20,
    'the member states are included for at most 20 views',
  )
  for (const { observers, states } of others.slice(0, 19)) {
    t.same(
      observers.map((id) => states?.[id]),
      ['suspect'],
    )
  }

  const lies = await agree({ all: () => live, live: () => [live[25], live[26]] }, {
    callInternal: (id: string) => Promise.resolve(Buffer.from(bad.get(id) ?? '')),
  } as unknown as Parameters<typeof agree>[1])
  t.same(
    lies.views,
    [
      { observers: ['m125'], states: undefined },
      { observers: ['m126'], states: undefined },
    ],
    'an unreadable view has no states',
  )
})
