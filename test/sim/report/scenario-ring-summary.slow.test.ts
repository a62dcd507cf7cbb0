import { readFileSync } from 'node:fs'
import t from 'tap'
import { EMPTY_PLAN } from '../../../sim/plans/plan.js'
import { describeOmittedReactions } from '../../../sim/report/omitted-reactions.js'
import { call } from '../../support/sim-terminal.js'

/** Runs a scenario of five nodes, and returns the command's output and the run's result. */
async function play(t, ring, timeline, ...flags) {
  const fields = ['nodes: 5', 'for: 40s', `timeline: [${timeline}]`]
  if (ring) fields.push(`ring: { slots: 16, ${ring} }`)
  const dir = t.testdir({ 'a.yaml': fields.join('\n') })
  const { out, code } = await call(['run', `${dir}/a.yaml`, '--result', `${dir}/a.json`, ...flags])
  t.equal(code, 0)
  return { text: out.join('\n'), ...JSON.parse(readFileSync(`${dir}/a.json`, 'utf8')) }
}

t.test('the summary distinguishes a lasting outage from a temporary one', async (t) => {
  const [ring, crash] = ['mode: majority, voters: 0..2', '{ at: 15s, crash: [0, 1] }']
  const lasting = await play(t, ring, crash)
  t.match(lasting.text, /16 of 16 slots have no owner from 1[67][.\d]* s to the end of the run/)
  t.match(lasting.text, 'no quorum, because 2 of its 3 voters are down')
  t.notMatch(lasting.text, 'no owner for up to')

  const power = await play(t, ring, '{ at: 15s, for: 10s, power: [0, 1] }')
  t.match(power.text, 'Slots have no owner for up to')
  t.notMatch(power.text, /end of the run|quorum/)

  const leases = await play(t, 'mode: lease', '{ at: 15s, crash: all }')
  t.match(leases.text, '16 of 16 slots have no owner from 15 s to the end of the run')
  t.notMatch(leases.text, 'quorum')
})

t.test('without a list of voters, the summary counts the participants', async (t) => {
  const everyone = await play(t, 'mode: majority', '{ at: 15s, crash: [0, 1, 2] }')
  t.match(everyone.text, 'no quorum, because 3 of its 5 voters are down')
  const pair = await play(t, 'mode: majority, participants: 0..1', '{ at: 15s, crash: 0 }')
  t.match(pair.text, 'no quorum, because 1 of its 2 voters is down')
})

t.test('the summary states how long the slots of a paused owner are not served', async (t) => {
  const waitOf = ({ text }) => {
    return Number(/paused owner .* slots of node 1 wait or fail for up to (.+) s/.exec(text)?.[1])
  }
  for (const mode of ['available', 'majority', 'lease']) {
    const long = await play(t, `mode: ${mode}`, '{ at: 15s, for: 8s, stall: 1 }')
    // The successor is a second holder from its takeover until the pause ends.
    const takeoverMs = 8_000 - long.figures.dualMaxMs
    t.ok(Math.abs(1_000 * waitOf(long) - takeoverMs) < 150, `${mode}: ${waitOf(long)} s`)
    t.equal(long.text.includes('whose lease has expired'), mode !== 'available')
  }
  t.equal(waitOf(await play(t, 'mode: lease', '{ at: 15s, for: 500ms, suspend: 1 }')), 0.5)
  const bystander = await play(t, 'participants: 2..4', '{ at: 15s, for: 8s, stall: 1 }')
  t.notMatch(bystander.text, 'paused owner')
})

t.test('the summary names the withdrawals that a scenario omits', async (t) => {
  const alone = await play(t, 'mode: lease', '{ at: 5s, for: 30s, store: 1 }')
  t.match(alone.text, 'The lease store is unreachable for node 1 from 5 s to 35 s.')
  t.match(alone.text, /can withdraw .* alone has lost the lease store\.\n.*use simulate\(\)/)

  const omitted = [
    ['{ at: 5s, for: 30s, notcp: { from: 1, ways: both } }', 'if it cannot use TCP.'],
    ['{ at: 5s, for: 30s, loss: { to: 1, rate: 80% } }', 'if its link keeps losing packets.'],
    ['{ every: 15s, for: 6s, stall: 1 }', 'if it repeatedly pauses or loses its link.'],
    ['{ every: 15s, for: 6s, partition: [[0], [1..4]] }', 'if it repeatedly pauses or loses'],
  ]
  for (const [fault, condition] of omitted) {
    t.match((await play(t, 'mode: available', fault)).text, `withdraw from the ring ${condition}`)
  }
  const complete = [
    ['mode: lease', '{ at: 5s, for: 30s, store: all }'],
    ['mode: lease', '{ at: 5s, for: 2s, store: 1 }'],
    ['mode: available', '{ at: 5s, for: 30s, store: 1 }'],
    ['mode: available', '{ each: 1..2, every: 15s, for: 6s, stall: }'],
    ['', '{ every: 15s, for: 6s, stall: 1 }'],
  ]
  for (const [ring, fault] of complete) t.notMatch((await play(t, ring, fault)).text, 'withdraw')
  t.same(describeOmittedReactions(EMPTY_PLAN, []), [], 'a plan without a ring omits none')
})

t.test('--set ring.mode runs a scenario as if its file had that mode', async (t) => {
  const cut = '{ at: 5s, for: 15s, partition: [[0, 1], [2..4]] }'
  const hashes = new Set()
  for (const mode of ['available', 'majority', 'lease']) {
    const set = await play(t, 'voters: 0..2, minorityWait: 1s', cut, '--set', `ring.mode=${mode}`)
    const wait = mode === 'available' ? ', minorityWait: 1s' : ''
    t.equal(set.hash, (await play(t, `mode: ${mode}, voters: 0..2${wait}`, cut)).hash, mode)
    hashes.add(set.hash)
  }
  t.equal(hashes.size, 3)

  const added = await play(t, '', '{ at: 5s, voters: 0..2 }', '--set', 'ring.mode=lease')
  t.match(added.plan.ring, { mode: 'lease', slots: 64 })
  t.notMatch(added.text, 'become the voters')
})

t.test('--set ring.mode rejects an unknown mode and a simulation', async (t) => {
  t.match(await call(['run', 'crash', '--set', 'ring.mode=raft']), {
    code: 64,
    err: [/expected one of available, majority, lease, got "raft"/],
  })
  const dir = t.testdir({ 'a.mjs': 'export default { options: { nodes: 2 }, main() {} }' })
  t.match(await call(['run', `${dir}/a.mjs`, '--set', 'ring.mode=lease']), {
    code: 64,
    err: [/ring.mode cannot be used with a simulation/],
  })
})
