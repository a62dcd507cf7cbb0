import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { Ring } from '../../lib/rings/placement/index.js'
import '../support/children.js'
import { project, run } from '../package/consumers/project.js'
import { freePort } from '../support/free-port.js'
import { until } from '../support/until.js'

// Follows docs/tutorial.md from top to bottom, and compares the real output with the documented
// output. Only the port numbers are changed.

/** Matches every instruction that the tutorial gives to its reader. */
const INSTRUCTION = new RegExp(
  [
    /(?<edit>Save\sthis\sas|Append\sthis\sto)\s`(?<file>[\w.]+)`[^]*?```js\n(?<code>[^]*?)```/,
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

/**
 * Returns a different key in the same slot, so that the test can query the slot without changing
 * the original key's cart.
 */
function neighbourOf(key: string): string {
  const ring = new Ring({ slots: 1_024 })
  const candidates = Array.from({ length: 20_000 }, (_, index) => `probe-${index}`)
  return candidates.find((other) => ring.slotOf(other) === ring.slotOf(key))!
}

class TutorialReader {
  private readonly members = new Map<string, { child: ChildProcess; output: string }>()
  private readonly t: Test
  private readonly cwd: string

  constructor(test: Test) {
    this.t = test
    this.cwd = project(test, { 'package.json': '{}' })
  }

  async follow(step: Record<string, string | undefined>): Promise<void> {
    const { edit, file, code, session, stop, kill, prints, gyre } = step
    if (edit !== undefined) appendFileSync(join(this.cwd, file!), code!)
    for (const entry of session?.split(/^\$ /m).slice(1) ?? []) {
      const [command, ...expected] = entry.trim().split('\n')
      await this.type(command, expected)
    }
    if (stop !== undefined) {
      for (const number of stop === 'both' ? ['1', '2'] : [stop.at(-1)!]) {
        this.t.same(await this.signal(number, 'SIGINT'), [0, null], `shop-${number} exits cleanly`)
      }
    }
    if (kill !== undefined) await this.signal(kill, 'SIGKILL')
    for (const [, line] of prints?.matchAll(/`(.*?)`/g) ?? []) await this.expectLine('1', line)
    if (gyre !== undefined) {
      const args = ['node_modules/gyre/dist/lib/cli/main.js', ...gyre.split(' ')]
      const { stdout } = await run(process.execPath, args, { cwd: this.cwd })
      this.t.match(stdout, /shop-1[^]*shop-2/)
    }
  }

  private async type(command: string, expected: readonly string[]): Promise<void> {
    const args = command.split(' ').slice(1)
    if (command.startsWith('curl')) return this.post(args.at(-1)!, expected[0])
    if (args[0] === '--test') {
      const { stdout } = await run(process.execPath, args, { cwd: this.cwd })
      for (const line of expected) this.t.match(stdout, ` ${line}\n`, line)
      return
    }
    const child = spawn(process.execPath, args, { cwd: this.cwd })
    this.t.teardown(() => child.kill('SIGKILL'))
    const member = { child, output: '' }
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (text) => (member.output += text))
    }
    this.members.set(args[1], member)
    for (const line of expected) await this.expectLine(args[1], line)
  }

  /**
   * Waits for the slot to reach its documented owner, because the test issues commands faster than
   * a reader would.
   */
  private async post(url: string, expected: string): Promise<void> {
    const send = async (to: string): Promise<string> => (await fetch(to, { method: 'POST' })).text()
    const probe = url.replace('/ann/', `/${neighbourOf('ann')}/`)
    const owner = `"owner":"${JSON.parse(expected).owner}"`
    await until(async () => (await send(probe).catch(String)).includes(owner))
    this.t.equal(await send(url), `${expected}\n`, url)
  }

  private async expectLine(number: string, line: string): Promise<void> {
    const member = this.members.get(number)!
    await until(() => member.output.includes(`${line}\n`)).catch(() => {})
    this.t.match(member.output, `${line}\n`, line)
  }

  private signal(number: string, signal: NodeJS.Signals): Promise<unknown[]> {
    const { child } = this.members.get(number)!
    child.kill(signal)
    return once(child, 'exit')
  }
}

t.test('every step of the tutorial produces the documented output', async (t) => {
  const bases: Record<string, number> = { 710: await basePort(), 810: await basePort() }
  const tutorial = readFileSync('docs/tutorial.md', 'utf8').replaceAll(
    /\b([78]10)(\d)\b/g,
    (_, prefix, last) => String(bases[prefix] + Number(last)),
  )
  const steps = [...tutorial.matchAll(INSTRUCTION)].map(({ groups }) => groups!)
  const edits = steps.filter(({ edit }) => edit !== undefined)
  t.equal(edits.length, tutorial.match(/^```js$/gm)?.length, 'every code block is used')
  const reader = new TutorialReader(t)
  for (const step of steps) await reader.follow(step)
})
