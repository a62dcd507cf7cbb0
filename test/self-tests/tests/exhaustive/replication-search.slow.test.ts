import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { EMPTY_LEDGER, finishCall, startCall } from '../../exhaustive/replication-ledger.js'
import { ReplicationModel } from '../../exhaustive/replication-model.js'
import { searchAll } from '../../exhaustive/search.js'
import { injectBug, REPLICATION_PLANTS } from '../../plants/index.js'
import { call } from '../../../support/sim-terminal.js'

// `npm run test:soak replication` runs the larger searches.

t.test(
  'no order of events loses a write, confirms a stale read or splits the history',
  async (t) => {
    const { code, out } = await call(['explore', 'replication', '--depth', '1'])
    t.equal(code, 0, out.join('\n'))
    t.match(out.at(-1), /^(\d+) of \1 searches are complete/)
  },
)

t.test('a search that reaches the limit on states is reported as incomplete', async (t) => {
  const { out } = await call(['explore', 'replication', '--depth', '0', '--states', '50', '--json'])
  t.match(JSON.parse(out.join('')).searches[1], { complete: false, bounds: { changes: ['crash'] } })
})

t.test('the command prints the shortest sequence of events that exposes a bug', async (t) => {
  const { code, out } = await call(['explore', 'replication', '--plant', 'founds-alone'])
  t.equal(code, 1)
  t.match(out.join('\n'), /two different views were decided as view 1\n.*partition a[^]*a2 sees a2/)
})

t.test('the ledger rejects a stale read and a divergent write', async (t) => {
  const read = startCall({ ...EMPTY_LEDGER, confirmed: '1', started: 1 }, 'read')
  const stale = { ...read.calls[0].operation, outcome: 'done' } as const
  t.throws(() => finishCall(read, stale), /a read returned "" after "1" had been confirmed/)
  const write = { ...startCall({ ...EMPTY_LEDGER, started: 1 }, 'write'), confirmed: '1' }
  const rival = { ...write.calls[0].operation, outcome: 'done' } as const
  t.throws(() => finishCall(write, rival), /"2" was acknowledged, which diverges from .* "1"/)
  t.equal(finishCall(EMPTY_LEDGER, rival), EMPTY_LEDGER, 'a call from before a loss is ignored')
})

t.test('every safety rule of the protocol has an injected bug', async (t) => {
  const rules = readdirSync('lib/entities/stores/replication').flatMap((file) => {
    const text = readFileSync(`lib/entities/stores/replication/${file}`, 'utf8')
    return [...text.matchAll(/Safety rule:[^]*?\*\/\s+(?:private )?(\w+)\(/g)].map(
      ([, name]) => name,
    )
  })
  const broken = new Set(REPLICATION_PLANTS.map(({ method }) => method))
  t.same([...broken].toSorted(), rules.toSorted())
})

for (const { name, bounds } of REPLICATION_PLANTS) {
  t.test(`the search finds the injected bug ${name}`, async (t) => {
    t.teardown(injectBug(name))
    const { failure } = searchAll(new ReplicationModel(bounds), { most: 300_000 })
    t.match(failure?.what, /^Error: |^the holder|^write/, String(failure?.what))
  })
}
