import t from 'tap'
import { adapterLines } from '../../lib/cli/status-view.js'
import { type StatusSummary, problemLines } from '../../lib/cli/status-summary.js'

t.test('a loss that every member reports is counted once', async (t) => {
  const reports = [3, 3, 0].map((slotsLost) => {
    return { adapter: 'entities', name: 'carts', counters: { calls: 5, slotsLost } }
  })
  t.same(adapterLines(reports, 'on 3 members'), [
    'entities carts on 3 members: 15 calls, 3 slots lost',
  ])
})

t.test('the figures of entities that are 0 are omitted', async (t) => {
  const reports = ['entities', 'queue'].map((adapter) => {
    return { adapter, name: 'carts', gauges: { active: 0, failingAlarms: 0 } }
  })
  t.same(adapterLines(reports, 'on a'), [
    'entities carts on a: 0 active',
    'queue carts on a: 0 active, 0 failing alarms',
  ])
})

t.test('problems with the same code are merged only if their messages are equal', async (t) => {
  const all = ['lost 3 slots', 'lost 3 slots', 'lost 9 slots'].map((message, index) => {
    const trouble = { code: 'ENTITIES_LOST', message, help: 'restore', members: [], sinceMs: 0 }
    return { id: `m${index}`, troubles: [trouble] as unknown as StatusSummary['troubles'] }
  })
  t.same(problemLines(all), ['m0, m1: lost 3 slots; restore', 'm2: lost 9 slots; restore'])
})
