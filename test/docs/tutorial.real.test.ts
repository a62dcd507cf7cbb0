import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import '../support/children.js'
import { askStatus } from '../../lib/cluster/index.js'
import type { Endpoint } from '../../lib/index.js'
import { project, run } from '../package/consumers/project.js'
import { freePort } from '../support/free-port.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { NODE_WITH_SQLITE, noSqlite } from '../support/runtimes.js'
import { until } from '../support/until.js'

// Follows docs/tutorial.md from top to bottom, and compares the real output with the documented
// output. Only the port numbers and the URL of the database are changed.

/** Matches every instruction that the tutorial gives to its reader. */
const INSTRUCTION = new RegExp(
  [
    /(?<edit>Save\sthis\sas|Append\sthis\sto)\s`(?<file>[\w.]+)`[^]*?```js\n(?<code>[^]*?)```/,
    /In\s`(?<changed>[\w.]+)`,\schange\s`(?<from>.*?)`\sto\s`(?<to>.*?)`/,
    /```console\n(?<session>[^]*?)```/,
    /Press\sCtrl\+C\sin\s(?<stop>both|terminal\s\d)/,
    /Kill\s`shop-(?<kill>\d)`/,
    /Terminal\s1\sprints\s(?<prints>[^]*?`\.)/,
    /`npx gyre (?<gyre>status .*?)`/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
)

/** Returns a base port such that the ports `base + 1` and `base + 2` are both free. */
async function basePort(): Promise<number> {
  for (;;) {
    const [first, second] = [await freePort(), await freePort()]
    if (second === first + 1) return first - 1
  }
}

interface Member {
  output: string
  isRunning: boolean
  /** Sends a signal to all processes of the member's terminal, and resolves once they have exited. */
  signal(signal: NodeJS.Signals): Promise<unknown[]>
}

class TutorialReader {
  private readonly members = new Map<string, Member>()
  private readonly t: Test
  private readonly node: string
  /** The gossip address of the first member. */
  private readonly endpoint: Endpoint
  private readonly cwd: string

  constructor(test: Test, node: string, endpoint: string) {
    this.endpoint = endpoint as Endpoint
    this.t = test
    this.node = node
    this.cwd = project(test, { 'package.json': '{}' })
  }

  async follow(step: Record<string, string | undefined>): Promise<void> {
    const { edit, file, code, changed, from, to, session, stop, kill, prints, gyre } = step
    if (edit !== undefined) appendFileSync(join(this.cwd, file!), code!)
    if (changed !== undefined) await this.change(join(this.cwd, changed), from!, to!)
    for (const entry of session?.split(/^\$ /m).slice(1) ?? []) {
      const [command, ...expected] = entry.trim().split('\n')
      await this.type(command, expected)
    }
    if (stop !== undefined) {
      for (const number of stop === 'both' ? ['1', '2'] : [stop.at(-1)!]) {
        const exit = await this.members.get(number)!.signal('SIGINT')
        this.t.same(exit, [0, null], `shop-${number} exits cleanly`)
      }
    }
    if (kill !== undefined) await this.members.get(kill)!.signal('SIGKILL')
    for (const [, line] of prints?.matchAll(/`(.*?)`/g) ?? []) await this.expectLine('1', line)
    if (gyre !== undefined) this.t.match(await this.gyre(gyre.split(' ')), /shop-1[^]*shop-2/)
  }

  private async change(path: string, from: string, to: string): Promise<void> {
    const code = readFileSync(path, 'utf8')
    this.t.match(code, from)
    this.members.get('1')!.output = ''
    writeFileSync(path, code.replace(from, to))
    await this.expectLine('1', 'shop-1 has started')
  }

  private async type(command: string, expected: readonly string[]): Promise<void> {
    const [program, ...args] = command.split(' ')
    if (program === 'curl') return this.post(args.at(-1)!, expected[0])
    if (program === 'npx' || args[0] === '--test') {
      const output = await (program === 'npx' ? this.gyre(args.slice(1)) : this.run(args))
      for (const line of expected) this.t.match(output, `${line}\n`, line)
      return
    }
    const number = /--number (\d)/.exec(command)?.[1] ?? '1'
    this.members.set(number, this.start(args))
    for (const line of expected) await this.expectLine(number, line)
  }

  private start(args: readonly string[]): Member {
    const child = spawn(this.node, args, { cwd: this.cwd, detached: true })
    const closed = once(child, 'close')
    const member: Member = {
      output: '',
      isRunning: true,
      signal(signal) {
        if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, signal)
        member.isRunning = false
        return closed
      },
    }
    this.t.teardown(() => member.signal('SIGKILL'))
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (text) => (member.output += text))
    }
    return member
  }

  private async gyre(args: readonly string[]): Promise<string> {
    if (args.includes('--member')) await this.settle()
    return this.run(['node_modules/gyre/dist/lib/cli/main.js', ...args])
  }

  private async run(args: readonly string[]): Promise<string> {
    return (await run(this.node, args, { cwd: this.cwd })).stdout
  }

  private async post(url: string, expected: string): Promise<void> {
    await this.settle()
    this.t.equal(await (await fetch(url, { method: 'POST' })).text(), `${expected}\n`, url)
  }

  /** Waits for the slots to reach their owners, because the test is faster than a reader. */
  private async settle(): Promise<void> {
    const running = [...this.members.values()].filter(({ isRunning }) => isRunning)
    await until(async () => {
      const [ring] = (await askStatus(this.endpoint, { cluster: 'gyre', keys: [] })).rings
      return ring?.settled && ring.shares.filter(({ due }) => due > 0).length === running.length
    })
  }

  private async expectLine(number: string, line: string): Promise<void> {
    const member = this.members.get(number)!
    await until(() => member.output.includes(`${line}\n`)).catch(() => {})
    this.t.match(member.output, `${line}\n`, line)
  }
}

t.setTimeout(600_000)
t.test(
  'every step of the tutorial produces the documented output',
  { skip: noSqlite },
  async (t) => {
    const bases: Record<string, number> = {}
    for (const prefix of [710, 810, 910]) bases[prefix] = await basePort()
    const database = noPostgres === undefined ? await startPostgres() : undefined
    t.teardown(() => database?.stop())
    const tutorial = readFileSync('docs/tutorial.md', 'utf8')
      .replaceAll(/\b([789]10)(\d)\b/g, (_, prefix, last) => String(bases[prefix] + Number(last)))
      .replaceAll(/(?<=--store )postgres:\S+/g, database?.url ?? 'memory')
    const steps = [...tutorial.matchAll(INSTRUCTION)].map(({ groups }) => groups!)
    const edits = steps.filter(({ edit }) => edit !== undefined)
    t.equal(edits.length, tutorial.match(/^```js$/gm)?.length, 'every code block is used')
    const reader = new TutorialReader(t, NODE_WITH_SQLITE!, `127.0.0.1:${bases[710] + 1}`)
    for (const step of steps) await reader.follow(step)
  },
)
