import t from 'tap'
import { VERSION } from '../../lib/base/version.js'
import { AgentLog } from '../../lib/cli/agent-log.js'
import { run } from '../../lib/cli/dispatch.js'
import { FakeTerminal } from './terminal.js'

// Tests of the `gyre` command that need no cluster. The others are in test/cli/command.real.test.ts.

t.test('gyre', async (t) => {
  t.test('prints its help, the help for one command, and its version', async (t) => {
    for (const [args, expected] of [
      [['help'], /gyre agent/],
      [['--help'], /gyre sim/],
      [['version'], /^\d+\.\d+\.\d+$/],
      [['--version'], new RegExp(`^${VERSION}$`)],
      [['-v'], new RegExp(`^${VERSION}$`)],
      [['agent', '--help'], /--ring NAME\[:SLOTS\]/],
      [['demo', '--help'], /--nodes N/],
      [['help', 'agent'], /^gyre agent — [^]*--ring NAME/],
      [['help', 'help'], /^gyre help \[COMMAND\] — /],
      [['help', 'version'], /^gyre version — /],
      [['help', 'sim'], /^gyre sim/],
      [['sim', 'list'], /^Run your own test/],
    ] as const) {
      const terminal = new FakeTerminal()
      t.equal(await run(args, terminal), 0)
      t.match(terminal.lines[0], expected)
    }
  })

  t.test('separates the commands that read from those that change something', async (t) => {
    const terminal = new FakeTerminal()
    await run(['--help'], terminal)
    const groups = terminal.lines[0].split(/^These commands (?:only read|can change)/m)
    const [, reading, changing] = groups.map((text) => text.match(/(?<=^ +gyre )\w+/gm).join(' '))
    t.equal(reading, 'status top links explain monitor ring owner plan rtt metrics state debug')
    t.equal(
      changing,
      'keys entities tasks queues set unset restore send broadcast query drain weight leave forget join traits',
    )
  })

  t.test('exits with 64 and prints one line when it is invoked incorrectly', async (t) => {
    for (const [args, message] of [
      [['dance'], /unknown command "dance"/],
      [['help', 'agnet'], /unknown command "agnet"; did you mean/],
      [['agent', '--json=yes'], /--json: this flag does not take a value/],
      [['agent', '--json', '--id=-a', '--zone', '-', 'surplus', '-x'], /unknown flag "-x"/],
      [['toString'], /unknown command/],
      [['agent', '--bogus'], /unknown flag "--bogus"/],
      [['agent', '--profle'], /unknown flag "--profle".*did you mean "?--profile/],
      [['agent', '--id'], /--id: expected a value \(/],
      [['agent', '--weight', '-1'], /^gyre: --weight: expected a value; .*--weight=VALUE \(see/],
      [['agent', '--weight', 'x'], /--weight: expected a number, got "x"/],
      [['agent', '--observe', 'x'], /--observe: expected ip:port/],
      [['agent', 'surplus'], /unexpected argument "surplus"/],
      [['top', 'surplus'], /unexpected argument "surplus"/],
      [['links', 'surplus'], /unexpected argument "surplus"/],
      [['explain', 'a', 'surplus'], /unexpected argument "surplus"/],
      [['keys', 'melt'], /keys: expected list, rotate, install, use or remove, got "melt"/],
      [['agent', '--key-file', ''], /^gyre: --key-file: cannot read : ENOENT/],
      [['status', '--key-file', 'none'], /^gyre: --key-file: cannot read none: ENOENT/],
      [
        ['agent', '--seed', 'a,b'],
        /^gyre: --seed: expected one seed.*; repeat the flag instead: --seed a --seed b \(/,
      ],
      [['agent', '--bind', 'nonsense'], /--bind: expected ip:port.*"nonsense" \[BAD_ENDPOINT\]/],
      [['agent', '--seed', '7946'], /--seed: .*"7946"; the port is missing \[BAD_ENDPOINT\]/],
      [['agent', '--profile', 'moon'], /--profile.*"moon" \[BAD_OPTION\]/],
      [['agent', '--id', ''], /BAD_ID/],
      [['agent', '--ring', ''], /--ring: expected NAME\[:SLOTS\], got ""/],
      [
        ['agent', '--ring', 'jobs:100'],
        /number of slots to be a power of two, such as 64 or 128, got "100"/,
      ],
      [
        ['agent', '--ring', 'a:8,b'],
        /expected one ring, got "a:8,b"; repeat the flag instead: --ring a:8 --ring b \(/,
      ],
      [
        ['agent', '--advertise', '0.0.0.0:7946'],
        /--advertise: expected an address that other members can reach, got 0.0.0.0/,
      ],
      [['agent', '--ring', 'jobs:x'], /an integer from 1 to 65536, got "x"/],
      [['demo', '--nodes', '2'], /--nodes: expected an integer from 3 to 64, got "2"/],
      [
        ['demo', '--slots', '100'],
        /--slots: expected a power of two, such as 64 or 128, got "100"/,
      ],
      [['demo', '--profile', 'moon'], /--profile: expected local, lan or wan, got "moon"/],
    ] as const) {
      const terminal = new FakeTerminal()
      t.equal(await run(args, terminal), 64, args.join(' '))
      t.equal(terminal.errors.length, 1)
      t.match(terminal.errors[0], message)
    }
  })

  t.test('suggests how to get started when no command is given', async (t) => {
    const terminal = new FakeTerminal()
    t.equal(await run([], terminal), 0)
    t.match(terminal.lines.join('\n'), /To get started, .*gyre demo[^]*gyre agent/)
  })

  t.test('rethrows an unexpected error unchanged', async (t) => {
    const broken = new FakeTerminal()
    broken.out = () => {
      throw new Error('no paper')
    }
    await t.rejects(run(['help'], broken), { message: 'no paper' })
  })
})

t.test('the agent log merges the slot moves of a ring into one line', async (t) => {
  const said: object[] = []
  const log = new AgentLog((event) => void said.push(event))
  log.add({ event: 'member', member: 'b', state: 'faulty' })
  for (const [ring, gained, lost, owned] of [
    ['jobs', 20, 0, 84],
    ['users', 8, 0, 37],
    ['jobs', 0, 9, 75],
  ] as const) {
    log.add({ event: 'ring', ring, gained, lost, owned })
  }
  t.equal(said.length, 1, 'nothing is logged while slots are moving')
  log.add({ event: 'left' })
  t.match(said.slice(1), [
    { ring: 'jobs', gained: 20, lost: 9, owned: 75 },
    { ring: 'users', gained: 8, lost: 0, owned: 37 },
    { event: 'left' },
  ])
  log.end()
  t.equal(said.length, 4)
})
