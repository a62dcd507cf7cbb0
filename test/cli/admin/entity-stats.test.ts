import t from 'tap'
import { statsLines, statsOf } from '../../../lib/cli/admin/entity-stats.js'

function figures(kind: string, name: string, count: number, sum: number, failures?: number) {
  return {
    labels: { [kind]: name },
    counters: failures === undefined ? undefined : { [`${kind}Failures`]: failures },
    histograms: { [`${kind}Ms`]: { count, sum, max: sum, atMost: [] } },
  }
}

t.test('the figures of all members are added up, and the costliest code comes first', async (t) => {
  const members = [
    { labelled: [figures('method', 'add', 8, 0), figures('method', 'pay', 1, 100, 1)] },
    { labelled: [figures('method', 'pay', 1, 300, 0), figures('task', 'mail\n', 1, 0, 0)] },
    { labelled: [{ labels: { unknown: 'label' } }] },
    {},
  ]
  const slowest = [['ann', 320] as const, ['bob', 4] as const]
  const keys = { slowest, slowestMethods: [['ann', 'pay'] as const] }
  t.same(statsLines(statsOf({ type: 'carts', members, silent: ['m3'] }, keys)), [
    'entities "carts": totals since each member started',
    '',
    '  METHOD  CALLS  FAILED  MEAN      LONGEST',
    '  pay     2      1       200.0 ms  300 ms',
    '  add     8      0       0.0 ms    0 ms',
    '',
    '  TASK    RUNS  FAILED  MEAN    LONGEST',
    '  mail\\n  1     0       0.0 ms  0 ms',
    '',
    '  SLOWEST KEY, LAST MINUTE  LATENCY  METHOD',
    '  ann                       320 ms   pay',
    '  bob                       4 ms     -',
    '',
    'not included, for lack of a response: m3',
  ])
  t.same(statsLines(statsOf({ type: 'carts', members: [], silent: [] }, { slowest: [] })), [
    'entities "carts": no method or task has run since each member started',
  ])
})
