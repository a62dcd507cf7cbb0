import t from 'tap'
import { LossAudit } from '../../entities/loss-audit.js'
import { type ReplicaHost, ViewMonitor } from '../../entities/view-monitor.js'
import { Workload } from '../../entities/workload.js'

/** Observes four replicas, of which the first two decide rival first views. */
function foundTwice(canFind: boolean, count = 4) {
  const violations: string[] = []
  const monitor = new ViewMonitor((violation) => void violations.push(violation))
  const host: ReplicaHost = { isRunning: () => true, canFind: () => canFind }
  const replicas = [...'abcd'].slice(0, count).map((name) => {
    const replica = {
      name,
      view: undefined as object | undefined,
      adopt: (view: object, _isDecision: boolean) => void (replica.view = view),
    }
    const store = { open: () => ({ driver: { replica } }) } as never
    monitor.observe(store, host).open(undefined as never)
    return replica
  })
  const views = ['a', 'b'].map((id) => {
    return { id, number: 1, history: { founder: id }, slots: [{ holders: [id] }, { holders: [] }] }
  })
  views.forEach((view, index) => replicas[index].adopt(view, true))
  return { violations, monitor, merge: () => replicas[1].adopt(views[0], false) }
}

t.test('a second history is a violation unless the first was out of reach', async (t) => {
  t.same(foundTwice(false).violations, [])
  t.match(foundTwice(true).violations, [/both decided, although "a" could have been asked/])
  t.same(foundTwice(false, 3).violations, ['the views a and b were both decided'])
})

t.test('the writes to a second history must survive unless they are reported', async (t) => {
  const { monitor, merge } = foundTwice(false)
  const audit = new LossAudit(monitor)
  t.equal(audit.expectationFor(0), 'nothing', 'no member has met the other history')
  merge()
  t.equal(audit.expectationFor(0), 'durable')
  audit.note({ code: 'STATE_LOST', slots: [0] } as never)
  t.same([audit.findFalseReport(false), audit.expectationFor(0)], [undefined, 'nothing'])
  for (const isKept of [true, false]) {
    const workload = new Workload({ now: 0 })
    const lists: Record<string, string[]> = {}
    const get = (key: string) => ({
      append: async (item: string) => (lists[key] = [...(isKept ? (lists[key] ?? []) : []), item]),
      swap: async () => '',
    })
    for (let round = 0; round < 2; round++) await workload.writeAll({ get } as never)
    const violation = String(workload.findViolation(() => 'durable'))
    t.match(violation, isKept ? /^undefined$/ : /"ann" has lost a write without a report/)
  }
})

t.test('a report of a loss that has not happened is a violation', async (t) => {
  const audit = new LossAudit(new ViewMonitor(() => {}))
  audit.note({ code: 'POSSIBLE_LOSS' } as never)
  t.match(audit.findFalseReport(true), /possible loss was reported without a reason/)
  t.same([audit.findFalseReport(false), audit.expectationFor(3)], [undefined, 'linearizable'])
  audit.note({ code: 'STATE_LOST', slots: [3] } as never)
  t.match(audit.findFalseReport(false), /slots 3 were reported as lost, but had a copy/)
})

t.test('a possible loss may be reported if all members leave together', async (t) => {
  // The next members then start a second history.
  const audit = new LossAudit(foundTwice(false).monitor)
  audit.note({ code: 'POSSIBLE_LOSS' } as never)
  t.equal(audit.findFalseReport(true), undefined)
})

t.test('the audit expects nothing of a slot once losses are excused', async (t) => {
  const { monitor, merge } = foundTwice(false)
  const audit = new LossAudit(monitor)
  merge()
  t.equal(audit.expectationFor(0), 'durable')
  audit.isExcused = true
  t.equal(audit.expectationFor(0), 'nothing')
})

t.test(
  'a swap that returns an unwritten value is a violation, unless its slot is lost',
  async (t) => {
    const workload = new Workload({ now: 0 })
    const get = () => ({ append: async (item: string) => [item], swap: async () => 'unwritten' })
    await workload.writeAll({ get } as never)
    t.match(
      workload.findViolation(() => 'linearizable'),
      /"dee" is not linearizable: .* cannot have returned "unwritten"/,
    )
    t.equal(
      workload.findViolation(() => 'nothing'),
      undefined,
    )
  },
)
