import t from 'tap'
import { adapterLines } from '../../lib/cli/adapter-figures.js'
import { type StatusSummary, problemLines } from '../../lib/cli/status-summary.js'

t.test('a loss that every member reports is counted once', async (t) => {
  const reports = [3, 3, 0].map((slotsLost) => {
    return { adapter: 'entities', name: 'carts', counters: { calls: 5, slotsLost } }
  })
  t.same(adapterLines(reports, 'on 3 members'), [
    'entities carts on 3 members: 15 calls, 3 slots lost',
  ])
})

t.test('labelled figures are added up for each set of labels', async (t) => {
  const labelled = [{ labels: { topic: 'a_b', area: 'x' }, counters: { sent: 2 } }]
  const reports = ['queue', 'queue', 'entities'].map((adapter) => {
    return { adapter, name: 'mail', labelled }
  })
  t.same(adapterLines(reports, 'here'), [
    'queue mail here: no measurements',
    'queue mail (area x, topic a_b) here: 4 sent',
    'entities mail here: no measurements',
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

t.test('the figures of entities read as English, and ages do not add up', async (t) => {
  const line = (...all: object[]) => {
    const reports = all.map((figures) =>
      Object.assign(figures, { adapter: 'entities', name: 'carts' }),
    )
    return adapterLines(reports, 'on a')[0].replace('entities carts on a: ', '')
  }
  t.equal(
    line(
      { gauges: { waitingTasks: 2, oldestWaitingSeconds: 3, oldestMessageSeconds: 180 } },
      { gauges: { waitingTasks: 1, oldestWaitingSeconds: 4, outboxMessages: 2 } },
    ),
    '3 waiting tasks, oldest task waiting for 4 s, oldest message waiting for 3 min, 2 undelivered messages',
  )
  const ones = { callsFailed: 1, stuckOutboxes: 1, possibleLosses: 1, droppingReceivers: 1 }
  t.equal(
    line({ counters: { ...ones, messages: 1 } }),
    '1 call failed, 1 stuck outbox, 1 possible loss, 1 receiver with dropped messages, 1 message delivered',
  )
  const view = { count: 2, sum: 5, max: 4 }
  t.equal(
    line({ histograms: { alarmLateMs: view, commitMs: view } }),
    'alarm lateness 2.5 ms (at most 4 ms), commit time 2.5 ms (at most 4 ms)',
  )
})

t.test('problems with the same code are merged only if their messages are equal', async (t) => {
  const all = ['lost 3 slots', 'lost 3 slots', 'lost 9 slots'].map((message, index) => {
    const trouble = { code: 'ENTITIES_LOST', message, help: 'restore', members: [], sinceMs: 0 }
    return { id: `m${index}`, troubles: [trouble] as unknown as StatusSummary['troubles'] }
  })
  t.same(problemLines(all), ['m0, m1: lost 3 slots; restore', 'm2: lost 9 slots; restore'])
})

t.test('the waiting tasks are a lower bound while some are only in the store', async (t) => {
  const gauges = { waitingTasks: 650, waitingTasksIncomplete: 1 }
  t.same(adapterLines([{ adapter: 'entities', name: 'jobs', gauges }], 'here'), [
    'entities jobs here: at least 650 waiting tasks',
  ])
})

t.test("the counts of the members' own workers and slots are added up", async (t) => {
  const linesOf = (code, ...messages) => {
    const all = messages.map((publicMessage, index) => {
      const message = index === 0 ? `${publicMessage}; this affects slot 7` : publicMessage
      const trouble = { code, message, publicMessage, help: 'fix', members: [], sinceMs: 0 }
      return { id: `m${index}`, troubles: [trouble] as unknown as StatusSummary['troubles'] }
    })
    return problemLines(all)
  }
  const one = '1 of the workers in ring "feeds" keeps failing'
  t.same(linesOf('WORKERS_FAILING', one, one, '25 of the workers in ring "feeds" keep failing'), [
    '27 of the workers in ring "feeds" keep failing (1 on m0, 1 on m1, 25 on m2); fix',
    'm0: this affects slot 7',
  ])
  t.same(linesOf('SLOTS_WAITING', '2 slots wait: a', '3 slots wait: b', '3 slots wait: b'), [
    'm0: 2 slots wait: a; this affects slot 7; fix',
    '6 slots wait: b (3 on m1, 3 on m2); fix',
  ])
})

t.test('a single entity is counted in the singular', async (t) => {
  const report = { adapter: 'entities', name: 'mails', gauges: { entitiesWithFailedTasks: 1 } }
  t.same(adapterLines([report], 'here'), ['entities mails here: 1 entity with failed tasks'])
})

t.test('a problem is listed once, in whichever order the reports name its members', async (t) => {
  const all = ['ab', 'ba'].map((ids) => {
    const trouble = {
      code: 'OVERLOADED',
      message: 'busy',
      help: 'wait',
      members: [...ids],
      sinceMs: 0,
    }
    return { id: ids[0], troubles: [trouble] as unknown as StatusSummary['troubles'] }
  })
  t.same(problemLines(all), ['busy; wait'])
})
