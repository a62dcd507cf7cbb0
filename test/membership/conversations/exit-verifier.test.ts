import t from 'tap'
import { ExitVerifier } from '../../../lib/membership/conversations/exit-verifier.js'
import type { Initiator } from '../../../lib/membership/conversations/index.js'
import { EVIDENCE } from '../../../lib/membership/core/index.js'
import { dead, Rig } from '../core/rig.js'

const PERIOD_MS = 500
const CONNECTION = { send: () => {}, close: () => {} }

function setUp() {
  const rig = new Rig().start('b', 'c')
  const dialled: Initiator[] = []
  const exits: string[] = []
  const dialer = { dial: (_to: string, opener: Initiator) => void dialled.push(opener) }
  const verifier = new ExitVerifier(rig.node, dialer, PERIOD_MS, {
    closed: () => {},
    disconnected: () => {},
    exited: (id) => void exits.push(id),
    hasEnded: (id) => exits.includes(id),
  })
  const declareFaulty = () => rig.receive('c', { updates: dead('b', 100) })
  return { verifier, dialled, exits, declareFaulty }
}

t.test('only a refused connection confirms the exit of a faulty member', async (t) => {
  const { verifier, dialled, exits, declareFaulty } = setUp()
  verifier.closed(0, 'b')
  t.equal(dialled.length, 0, 'the failure detector probes a live member')
  declareFaulty()
  for (const period of [1, 2, 3]) verifier.retry(period * PERIOD_MS)
  dialled[0].failed(0, EVIDENCE.unheard)
  dialled[1].begin(0, CONNECTION)
  dialled[1].receive(0, undefined, CONNECTION)
  t.same(exits, [])
  dialled[2].failed(0, EVIDENCE.refused)
  verifier.retry(4 * PERIOD_MS)
  t.same([exits, dialled.length], [['b'], 3])
})

t.test('a clean close is forgotten if the member survives it', async (t) => {
  const alive = setUp()
  alive.verifier.closed(0, 'b')
  alive.verifier.retry(3 * PERIOD_MS)
  alive.declareFaulty()
  alive.verifier.retry(4 * PERIOD_MS)
  t.equal(alive.dialled.length, 0, 'the member has stayed alive')
  const { verifier, dialled, declareFaulty } = setUp()
  declareFaulty()
  verifier.closed(0, 'b')
  dialled[0].receive(0, { watching: {} }, CONNECTION)
  verifier.retry(PERIOD_MS)
  t.equal(dialled.length, 1, 'the member has responded')
})

t.test('a silent host and an unknown member are not contacted for ever', async (t) => {
  const { verifier, dialled, declareFaulty } = setUp()
  declareFaulty()
  for (const id of ['b', 'unknown']) verifier.closed(0, id)
  for (let period = 1; period < 200; period++) verifier.retry(period * PERIOD_MS)
  t.ok(dialled.length > 1 && dialled.length < 100)
})
