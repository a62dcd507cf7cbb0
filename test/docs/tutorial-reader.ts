import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import '../support/children.js'
import { askStatus } from '../../lib/cluster/index.js'
import type { Endpoint } from '../../lib/index.js'
import { project, run } from '../package/consumers/project.js'
import { freePort } from '../support/free-port.js'
import { until } from '../support/until.js'

/** Matches every instruction that a tutorial gives to its reader. */
const INSTRUCTION = new RegExp(
  [
    /(?<edit>Save\sthis\sas|Append\sthis\sto)\s`(?<file>[\w.]+)`[^]*?```js\n(?<code>[^]*?)```/,
    /In\s`(?<changed>[\w.]+)`,\schange\s`(?<from>.*?)`\sto\s`(?<to>.*?)`/,
    /(?<fails>fails:\s+)?```console\n(?<session>[^]*?)```/,
    /Press\sCtrl\+C\sin\s(?<stop>both|all|terminal\s\d)/,
    /Kill\s`\w+-(?<kill>\d)`/,
    /Terminal\s1\sprints\s(?<prints>[^]*?`\.)/,
    /`npx gyre (?<gyre>status .*?)`/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
)

/** The process in this terminal owns no slots. */
const PRODUCER_TERMINAL = '3'

/** Returns a base port such that the ports `base + 1` and `base + 2` are both free. */
async function basePort(): Promise<number> {
  for (;;) {
    const [first, second] = [await freePort(), await freePort()]
    if (second === first + 1) return first - 1
  }
}

interface Member {
  /** The output, without the lines that earlier instructions have expected. */
  output: string
  isRunning: boolean
  /** Sends a signal to all processes of the member's terminal, and resolves once they have exited. */
  signal(signal: NodeJS.Signals): Promise<unknown[]>
}

class TutorialReader {
  private readonly members = new Map<string, Member>()
  private readonly t: Test
  /** The gossip address of the first member. */
  private readonly endpoint: Endpoint
  private readonly cwd: string

  constructor(test: Test, endpoint: string) {
    this.endpoint = endpoint as Endpoint
    this.t = test
    this.cwd = project(test, { 'package.json': '{}' })
  }

  private get busyTerminals(): string[] {
    return [...this.members].filter(([, { isRunning }]) => isRunning).map(([number]) => number)
  }

  async follow(step: Record<string, string | undefined>): Promise<void> {
    const { edit, file, code, changed, from, to, fails, session, stop, kill, prints, gyre } = step
    if (edit !== undefined) appendFileSync(join(this.cwd, file!), code!)
    if (changed !== undefined) await this.change(join(this.cwd, changed), from!, to!)
    for (const entry of session?.split(/^\$ /m).slice(1) ?? []) {
      const [command, ...expected] = entry.trim().split('\n')
      await (fails === undefined
        ? this.type(command, expected)
        : this.expectFailure(command, expected))
    }
    if (stop !== undefined) {
      for (const number of /\d/.exec(stop) ?? this.busyTerminals) {
        const exit = await this.members.get(number)!.signal('SIGINT')
        this.t.same(exit, [0, null], `the process in terminal ${number} exits cleanly`)
      }
    }
    if (kill !== undefined) await this.members.get(kill)!.signal('SIGKILL')
    for (const [, line] of prints?.matchAll(/`(.*?)`/g) ?? []) await this.expectLine('1', line)
    if (gyre !== undefined) this.t.match(await this.gyre(gyre.split(' ')), /[a-z]-1 [^]*[a-z]-2 /)
  }

  private async change(path: string, from: string, to: string): Promise<void> {
    const code = readFileSync(path, 'utf8')
    this.t.match(code, from)
    writeFileSync(path, code.replace(from, to))
    // A process that is running during a change has been started with `--watch`.
    if (this.busyTerminals.includes('1')) await this.expectLine('1', 'shop-1 has started')
  }

  private async expectFailure(command: string, expected: readonly string[]): Promise<void> {
    const error = await this.type(command, []).catch((reason) => reason)
    this.t.equal(error?.code, 1, `${command} fails`)
    // An ellipsis stands for the rest of a line.
    for (const line of expected) this.t.match(error?.stdout, `${line}\n`.replace('…\n', ''), line)
  }

  private async type(command: string, expected: readonly string[]): Promise<void> {
    const [program, ...args] = command.split(' ')
    if (program === 'curl') return this.post(args.at(-1)!, expected[0])
    if (program === 'npx' || args[0] === '--test') {
      const output = await (program === 'npx' ? this.gyre(args.slice(1)) : this.run(args))
      for (const line of expected) this.t.match(output, `${line}\n`, line)
      return
    }
    const number =
      args[0] === 'producer.mjs' ? PRODUCER_TERMINAL : (/ (\d)\b/.exec(command)?.[1] ?? '1')
    this.members.set(number, this.start(args))
    for (const line of expected) await this.expectLine(number, line)
  }

  private start(args: readonly string[]): Member {
    const child = spawn(process.execPath, args, { cwd: this.cwd, detached: true })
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
    return (await run(process.execPath, args, { cwd: this.cwd })).stdout
  }

  private async post(url: string, expected: string): Promise<void> {
    await this.settle()
    this.t.equal(await (await fetch(url, { method: 'POST' })).text(), `${expected}\n`, url)
  }

  /** Waits for the slots to reach their owners, because the test is faster than a reader. */
  private async settle(): Promise<void> {
    const owners = this.busyTerminals.filter((number) => number !== PRODUCER_TERMINAL)
    await until(async () => {
      const [ring] = (await askStatus(this.endpoint, { cluster: 'gyre', keys: [] })).rings
      return ring?.settled && ring.shares.filter(({ due }) => due > 0).length === owners.length
    })
  }

  private async expectLine(number: string, line: string): Promise<void> {
    const member = this.members.get(number)!
    await until(() => member.output.includes(`${line}\n`)).catch(() => {})
    this.t.match(member.output, `${line}\n`, line)
    member.output = member.output.replace(`${line}\n`, '')
  }
}

interface Tutorial {
  readonly page: string
  /** Replaces the URL of the database in the commands. */
  readonly store?: string
}

/** Follows every instruction of a tutorial on free ports, and checks the documented output. */
export async function followTutorial(t: Test, { page, store = 'memory' }: Tutorial): Promise<void> {
  const bases: Record<string, number> = {}
  for (const first of [7, 8, 9]) bases[first] = await basePort()
  const tutorial = readFileSync(page, 'utf8')
    .replaceAll(/\b([789])[12]0(\d)\b/g, (_, first, last) => String(bases[first] + Number(last)))
    .replaceAll(/(?<=--store )postgres:\S+/g, store)
  const steps = [...tutorial.matchAll(INSTRUCTION)].map(({ groups }) => groups!)
  const edits = steps.filter(({ edit }) => edit !== undefined)
  t.equal(edits.length, tutorial.match(/^```js$/gm)?.length, 'every code block is used')
  const reader = new TutorialReader(t, `127.0.0.1:${bases[7] + 1}`)
  for (const step of steps) await reader.follow(step)
}
