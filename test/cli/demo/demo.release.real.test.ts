import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { run } from '../../../lib/cli/dispatch.js'
import { CpuStarvationLog } from '../../../lib/cli/demo/cpu-starvation-log.js'
import { CpuWaitMonitor, cpuShare } from '../../../lib/cli/demo/cpu-wait-monitor.js'
import { calledAs, demo, summary } from '../../../lib/cli/demo/demo.js'
import { OwnershipLedger } from '../../../lib/cli/demo/ownership-ledger.js'
import {
  type DemoReport,
  type SpawnMember,
  demoMember,
  spawnMemberProcess,
  startDemoMember,
} from '../../../lib/cli/demo/member-process.js'
import type { Outcome } from '../../../lib/cli/demo/demo-runner.js'
import { DemoWriter, type WriteAudit } from '../../../lib/cli/demo/demo-writer.js'
import { WriteLedger } from '../../../lib/cli/demo/write-ledger.js'
import { joinCluster } from '../../../lib/index.js'
import { FakeTerminal } from '../terminal.js'
import '../../support/children.js'
import { until } from '../../support/until.js'

// Runs the members of `gyre demo` in this process instead of in child processes.

const spawnInProcess: SpawnMember = (options, report) => {
  let isKilled = false
  // A killed process reports nothing, not even the failure of its write in flight.
  const joined = startDemoMember(options, (what) => void (isKilled || report(what)))
  let finish = (): void => {}
  const gone = new Promise<void>((resolve) => (finish = resolve))
  return {
    pid: 0,
    kill() {
      isKilled = true
      void joined.then(({ cluster }) => cluster.close()).then(finish)
    },
    leave: () => void joined.then((member) => member.leave()).then(finish),
    audit: () => void joined.then((member) => member.audit()),
    gone,
  }
}

t.test('gyre demo', async (t) => {
  t.test('demonstrates a crash, a leave and a join, and reports the timings', async (t) => {
    const terminal = new FakeTerminal()
    const args = ['--nodes', '4', '--slots', '64', '--json', '--observe']
    const running = demo(args, terminal, spawnInProcess)
    const page = (): string | undefined =>
      terminal.errors.find((line) => line.startsWith('status page'))
    await until(() => page() !== undefined)
    const url = page()?.replace('status page: ', '')
    t.match(await (await fetch(`${url}status`)).json(), { id: 'member-1' })
    await until(() =>
      terminal.errors.includes('the cluster will keep running until you press Ctrl-C'),
    )
    terminal.interrupt()
    t.equal(await running, 0, terminal.errors.join('\n'))
    t.equal(terminal.lines.length, 1, 'only the JSON result goes to stdout')
    const outcome = JSON.parse(terminal.lines[0]) as Record<string, unknown>
    t.match(outcome, {
      nodes: 4,
      kill: { firstFaultyMs: Number, allFaultyMs: Number, allOwnedMs: Number, falseFaulty: 0 },
      leave: { unownedMs: Number },
      join: { settledMs: Number },
      writes: { lost: 0, duplicated: 0, failed: 0 },
      doubleOwnedSlots: 0,
      ok: true,
    })
    t.match(terminal.lines.at(-1), /"ok":true}$/)
    t.match(
      terminal.errors.join('\n'),
      /4 members are ready, each owning [1-9][^]*killed member-2[^]*member-3 has left[^]*member-5 has joined and owns [1-9]/,
    )
  })

  t.test('draws the members and prints a summary on a terminal', async (t) => {
    const terminal = new FakeTerminal(60)
    t.equal(await demo(['--nodes', '3', '--slots', '64'], terminal, spawnInProcess, 60_000, 50), 0)
    t.match(
      terminal.lines.join('\n'),
      /killed +declared faulty by the first member after [^]*: [1-9]\d+ acknowledged, 0 lost, 0 duplicated\n  all well[^]*Next: /,
    )
    const screen = terminal.screens
      .at(-1)!
      .map((line) => line.replaceAll(new RegExp('\u001b\\[[0-9;]*m', 'g'), ''))
    t.match(screen.join('\n'), /member-1 +0 +alive[^]*member-2 +0 +faulty[^]*member-3 +0 +left/)
    t.ok(screen.every((line) => line.length <= 60))
  })

  t.test('counts a false failure detection that happens during shutdown', async (t) => {
    const spawnMock: SpawnMember = ({ id }, report) => {
      const leave = (): void => {
        if (id !== 'member-1') return
        report({ kind: 'member', t: Date.now(), member: 'member-4', state: 'faulty' })
      }
      return { pid: 1, kill() {}, leave, audit() {}, gone: Promise.resolve() }
    }
    const terminal = new FakeTerminal()
    await demo(['--nodes', '3', '--json'], terminal, spawnMock, 1, 0, () => 1)
    t.match(JSON.parse(terminal.lines[0]), { kill: { falseFaulty: 1 }, ok: false })
  })

  // Run the demo with mock members that report a broken cluster, in which healthy members are
  // declared faulty and slots have two owners.
  const oneWrite = { applied: 1, duplicated: 0, latest: 1 }
  const complete = {
    a: { 'member-1': oneWrite, 'member-2': oneWrite, 'member-3': oneWrite, 'member-4': oneWrite },
  }
  const runBroken = async (
    waitedMs: number,
    stored: WriteAudit = complete,
  ): Promise<{ readonly code: number; readonly outcome: Outcome }> => {
    const reports: ((report: DemoReport) => void)[] = []
    const spawnMock: SpawnMember = ({ id, slots }, report) => {
      reports.push(report)
      const now = Date.now()
      const all = Array.from({ length: slots }, (_, i) => i)
      setTimeout(() => {
        report({ kind: 'ready', t: now, endpoint: '127.0.0.1:1' })
        report({ kind: 'member', t: now, member: 'member-1', state: 'suspect' })
        report({ kind: 'member', t: now, member: 'member-1', state: 'alive' })
        report({ kind: 'ring', t: now, gained: id === 'member-1' ? all : [], lost: [] })
        report({ kind: 'work', t: now, done: 1, live: 3, waitedMs })
        for (const isAcknowledged of [true, false])
          report({ kind: 'write', t: now, key: 'a', isAcknowledged })
      })
      const audit = (): void => report({ kind: 'audit', audit: stored })
      return { pid: 1, kill() {}, leave() {}, audit, gone: Promise.resolve() }
    }
    const terminal = new FakeTerminal()
    const args = ['--nodes', '3', '--slots', '4', '--json']
    const running = demo(args, terminal, spawnMock, 300, 0, () => 1)
    await until(() => terminal.errors.some((line) => line.startsWith('3 members')))
    reports[0]({ kind: 'member', t: Date.now(), member: 'member-3', state: 'faulty' })
    reports[2]({ kind: 'ring', t: Date.now(), gained: [1, 2], lost: [] })
    const code = await running
    return { code, outcome: JSON.parse(terminal.lines.at(-1) as string) as Outcome }
  }

  t.test('lists the problems and exits with 1 when the cluster misbehaves', async (t) => {
    const { code: broken, outcome } = await runBroken(900)
    t.equal(broken, 1)
    t.match(outcome, { profile: 'lan', ok: false, tooBusy: undefined })
    t.ok(outcome.cpuWaitMs >= 900)
    t.equal(outcome.kill.falseFaulty, 1)
    t.equal(outcome.doubleOwnedSlots > 0, true)
    const problems = (outcome.problems ?? []).join('; ')
    t.match(
      problems,
      /all survivors declare [^]*the departing member has left[^]*slots had two owners/,
    )
    const code = await demo(['--nodes', '3'], new FakeTerminal(), (options, report) => {
      throw new Error(`nobody to hire as ${options.id} ${typeof report}`)
    }).catch((error: Error) => error.message)
    t.match(code, /nobody to hire as member-1/)
  })

  t.test(
    'reports an inconclusive result and exits with 75 when processes were starved of CPU',
    async (t) => {
      const { code, outcome } = await runBroken(4_000)
      t.equal(code, 75)
      t.match(outcome, { ok: false, tooBusy: true, cpuWaitMs: 4_000 })
      const lines = summary(outcome).join('\n')
      t.match(lines, /too busy.*4\.0 s/)
      t.notMatch(lines, /FAILED/)
    },
  )

  t.test('fails if a write is lost or duplicated, even on a busy machine', async (t) => {
    const { code, outcome } = await runBroken(4_000, {
      a: { 'member-1': { ...oneWrite, duplicated: 2 } },
    })
    t.equal(code, 1)
    t.same(outcome.writes, { acknowledged: 4, lost: 3, duplicated: 2, failed: 4 })
    t.match(
      summary(outcome).join('\n'),
      /4 acknowledged, 3 lost, 2 duplicated[^]*FAILED: .*4 writes failed/,
    )
    t.match((await runBroken(0, {})).outcome.writes, { lost: 4 }, 'a missing entity counts as lost')
  })

  t.test('the entities notice a write that is applied twice', async (t) => {
    const cluster = await joinCluster()
    t.teardown(() => cluster.close())
    const keys: string[] = []
    const writer = new DemoWriter(cluster, (key) => void keys.push(key))
    await writer.stop()
    await writer['counters'].get(keys[0]).write(cluster.id, 1)
    t.same((await writer.audit())[keys[0]], {
      [cluster.id]: { applied: 1, duplicated: 1, latest: 1 },
    })
  })

  t.test('uses the wan profile on a busy machine, unless --profile is given', async (t) => {
    for (const [flags, profile] of [
      [[], 'wan'],
      [['--profile', 'lan'], 'lan'],
    ] as const) {
      const terminal = new FakeTerminal()
      const hired: string[] = []
      const spawnMock: SpawnMember = (options) => {
        hired.push(options.profile)
        terminal.interrupt()
        return { pid: 1, kill() {}, leave() {}, audit() {}, gone: Promise.resolve() }
      }
      t.equal(await demo(flags, terminal, spawnMock, 300, 0, () => 0.2), 130)
      t.same(hired, [profile])
      t.equal(/gets only 20% of a CPU core/.test(terminal.lines.join()), profile === 'wan')
    }
  })

  t.test('a member reports how long its process was starved of CPU', async (t) => {
    const waits: number[] = []
    const kinds = new Set<string>()
    const options = { id: 'x', seeds: [], slots: 64, profile: 'local' as const }
    const main = new URL('../../../dist/lib/cli/main.js', import.meta.url)
    const hand = spawnMemberProcess(
      options,
      (report) => {
        kinds.add(report.kind)
        if (report.kind === 'work') waits.push(report.waitedMs)
      },
      main,
    )
    t.teardown(() => hand.kill())
    await until(() => waits.length > 0, 60_000)
    process.kill(hand.pid, 'SIGSTOP')
    await sleep(1_200)
    process.kill(hand.pid, 'SIGCONT')
    await until(() => waits.some((ms) => ms >= 1_000), 60_000)
    hand.audit()
    await until(() => kinds.has('audit'), 60_000)
    hand.kill()
    await hand.gone
  })

  t.test(
    'time that a process spends on its own work is not counted as waiting for the CPU',
    async (t) => {
      let clocks: readonly [number, number] = [0, 0]
      const wait = new CpuWaitMonitor(() => clocks)
      for (const [nowMs, usedMs, waitedMs] of [
        [50, 10, 0],
        [3_100, 3_010, 0],
        [6_150, 3_010, 3_000],
        [6_200, 3_010, 0],
      ] as const) {
        clocks = [nowMs, usedMs]
        t.equal(wait.take(), waitedMs)
      }
      wait.close()
      t.ok(cpuShare() > 0)
    },
  )

  t.test('the suggested next command matches the way in which gyre was invoked', async (t) => {
    t.equal(calledAs('/a/gyre/dist/lib/cli/main.js', '/a/gyre'), 'node dist/lib/cli/main.js')
    t.equal(calledAs('/a/node_modules/.bin/gyre', '/a'), 'npx gyre')
    t.equal(calledAs('/usr/local/bin/gyre', '/a'), 'gyre')
  })

  t.test('the summary of a failed run lists the problems', async (t) => {
    const lines = summary({
      nodes: 3,
      profile: 'lan',
      cpuWaitMs: 20,
      kill: { firstFaultyMs: 1, allFaultyMs: 2, allOwnedMs: 3, falseFaulty: 1 },
      leave: { unownedMs: 4 },
      join: { settledMs: 5 },
      doubleOwnedSlots: 6,
      problems: ['too bad'],
      ok: false,
    })
    t.match(lines.at(-1), /FAILED: too bad/)
  })

  t.test('succeeds where signals kill a process immediately, as on Windows', async (t) => {
    const kill = [
      "import { ChildProcess } from 'node:child_process'",
      'const { kill } = ChildProcess.prototype',
      "ChildProcess.prototype.kill = function () { return kill.call(this, 'SIGKILL') }",
    ].join(';')
    const windows = `data:text/javascript,${encodeURIComponent(kill)}`
    const flags = ['demo', '--nodes', '3', '--slots', '64', '--json']
    const child = spawn(process.execPath, ['--import', windows, 'dist/lib/cli/main.js', ...flags], {
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    t.teardown(() => child.kill())
    const [out] = await Promise.all([text(child.stdout), once(child, 'exit')])
    const { problems = [], tooBusy } = JSON.parse(out) as Outcome
    if (!tooBusy) t.same(problems, [])
  })

  t.test('exits with 130 when interrupted', async (t) => {
    const terminal = new FakeTerminal()
    const running = demo(['--nodes', '3', '--profile', 'local'], terminal, spawnInProcess)
    await until(() => terminal.lines.length > 0)
    terminal.interrupt()
    t.equal(await running, 130)
  })

  t.test('a demo member leaves when interrupted', async (t) => {
    const terminal = new FakeTerminal()
    const code = demoMember(['--id', 'x', '--slots', '64', '--profile', 'local'], terminal)
    await until(() => terminal.lines.some((line) => line.includes('"work"')))
    for (const message of ['other', 'audit']) process.emit('message', message, undefined)
    await until(() => terminal.lines.some((line) => line.includes('"audit"')))
    terminal.interrupt()
    t.equal(await code, 0)
    t.match(JSON.parse(terminal.lines.at(-1) as string), { kind: 'left' })
    const hasty = new FakeTerminal()
    const early = run(['demo-member', '--id', 'x', '--slots', '64', '--profile', 'local'], hasty)
    hasty.interrupt()
    t.equal(await early, 0, 'a member that is still joining also exits cleanly')
  })
})

t.test('CPU starvation explains the events during it and shortly after it', async (t) => {
  const busy = new CpuStarvationLog()
  busy.add(5_000, 900)
  t.notOk(busy.explains(5_000), 'a short starvation explains nothing')
  busy.add(20_000, 4_000)
  t.equal(busy.longestMs, 4_000)
  for (const [at, isExplained] of [
    [10_000, false],
    [18_000, true],
    [22_000, true],
    [60_000, false],
  ] as const) {
    t.equal(busy.explains(at), isExplained, `${at}`)
  }
})

t.test('WriteLedger counts repeated writes to one entity', async (t) => {
  const ledger = new WriteLedger()
  for (let count = 0; count < 3; count++) ledger.record('member-1', 'a', true)
  const compare = ledger.checkpoint()
  ledger.record('member-1', 'a', true)
  const totals = compare({ a: { 'member-1': { applied: 2, duplicated: 0, latest: 2 } } })
  t.same(totals, { acknowledged: 3, lost: 1, duplicated: 0, failed: 0 })
})

t.test('OwnershipLedger', async (t) => {
  t.test('sorts ownership changes by time, and finds unowned and doubly owned slots', async (t) => {
    const ledger = new OwnershipLedger(2)
    ledger.record({ t: 30, member: 'b', gained: [0], lost: [] })
    ledger.record({ t: 10, member: 'a', gained: [0, 1], lost: [] })
    ledger.record({ t: 20, member: 'a', gained: [], lost: 'all' })
    t.same(ledger.owners(), [new Set(['b']), new Set()])
    t.notOk(ledger.settled())
    ledger.record({ t: 45, member: 'b', gained: [1], lost: [] })
    t.ok(ledger.settled())
    t.same(ledger.gapsSince(20), { unownedMs: 25, allOwnedMs: 25 })
    t.same(ledger.gapsSince(100), { unownedMs: 0, allOwnedMs: 0 })
    ledger.record({ t: 50, member: 'c', gained: [1], lost: [] })
    t.equal(ledger.doublyOwned(), 1)
    t.same(
      ledger.loads(),
      new Map([
        ['b', 2],
        ['c', 1],
      ]),
    )
  })
})

t.test('the demo shows the warnings of its members, except during its shutdown', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const spawn: SpawnMember = (options, report) => {
    const warn = (message: string): void => report({ kind: 'warning', message })
    let hasAudited = false
    return spawnInProcess(options, (what) => {
      hasAudited ||= what.kind === 'audit'
      if (what.kind === 'audit') warn('a real problem')
      if (what.kind === 'left' && hasAudited) warn('entities are discarded')
      report(what)
    })
  }
  t.equal(await demo(['--nodes', '4', '--slots', '64'], new FakeTerminal(), spawn), 0)
  t.match(
    warnings()
      .map(({ args }) => args[0])
      .filter((message) => /problem|discarded/.test(message)),
    { length: 1, 0: /^member-\d: a real problem$/ },
  )
})
