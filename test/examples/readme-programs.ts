import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Test } from 'tap'
import { freePort } from '../support/free-port.js'
import { until } from '../support/until.js'

/** Extracts the programs from README.md into a project's folder, and replaces their ports and seeds. */
function writePrograms(folder: string, ports: Readonly<Record<string, number>>): void {
  const text = readFileSync('README.md', 'utf8')
  const programs = /[Ss]ave\sthis\sas\s`([\w.]+\.mjs)`[^]*?```js\n([^]*?)```/g
  for (const [, name, code] of text.matchAll(programs)) {
    writeFileSync(
      join(folder, name),
      code
        .replaceAll(/\b7\d0\d\b/g, (port) => `${ports[port]}`)
        .replace('local:shop', `local:shop-${ports[7001]}`),
    )
  }
}

/** Starts a Node.js program, and collects the lines that it prints. */
function started(
  t: Test,
  cwd: string,
  ...args: string[]
): { child: ChildProcess; lines: string[] } {
  const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => child.kill('SIGKILL'))
  const lines: string[] = []
  createInterface({ input: child.stdout }).on('line', (line) => void lines.push(line))
  return { child, lines }
}

/** Tests the README's four programs in a project that has gyre in its node_modules. */
export async function testReadmePrograms(t: Test, folder: string): Promise<void> {
  const ports: Record<string, number> = {}
  for (const port of [7001, 7002]) ports[port] = await freePort()
  writePrograms(folder, ports)

  await t.test('members.mjs: the surviving process lists only itself', async (t) => {
    const addresses = Object.values(ports).map((port) => `127.0.0.1:${port}`)
    const both = addresses.map((address) => started(t, folder, 'members.mjs', address))
    await until(() => {
      return both.every(({ lines }) => addresses.every((one) => lines.at(-1)?.includes(one)))
    }, 60_000)
    const [victim, survivor] = both
    victim.child.kill('SIGKILL')
    await until(() => !survivor.lines.at(-1)!.includes(addresses[0]), 60_000)
    t.equal(survivor.lines.at(-1), `alive: ${addresses[1]}`)
    survivor.child.kill('SIGKILL')
    await once(survivor.child, 'exit')
  })

  await t.test('partition.mjs: the check fails repeatably, and passes with a quorum', async (t) => {
    const run = () =>
      spawnSync(process.execPath, ['partition.mjs'], { cwd: folder, encoding: 'utf8' })
    const [first, second] = [run(), run()]
    t.match(first, { status: 1, stderr: /"ann" has 2 owners[^]*seed 1:/ })
    t.equal(second.stderr, first.stderr)
    const [, remedy] = /Change\sthe\smode\sto\s`([^`]+)`/.exec(readFileSync('README.md', 'utf8'))!
    const file = join(folder, 'partition.mjs')
    writeFileSync(file, readFileSync(file, 'utf8').replace("{ mode: 'available' }", remedy))
    const { status, stderr } = run()
    t.equal(status, 0, stderr)
  })

  await t.test('shop.mjs: the surviving process continues with the next number', async (t) => {
    const both = [started(t, folder, 'shop.mjs'), started(t, folder, 'shop.mjs')]
    const counts = (): Set<number> =>
      new Set(both.flatMap(({ lines }) => lines.map((line) => Number(line.split(': ')[1]))))
    await until(() => counts().size >= 3, 60_000)
    const printed = both.map(({ lines }) => lines.length)
    const hasPrinted = ({ lines }, index): boolean => lines.length > printed[index]
    await until(() => both.some(hasPrinted), 60_000)
    const [victim, survivor] = hasPrinted(both[0], 0) ? both : both.toReversed()
    victim.child.kill('SIGKILL')
    const total = counts().size + 3
    await until(() => counts().size >= total, 60_000)
    const numbers = [...counts()].toSorted((a, b) => a - b)
    t.same(
      numbers,
      numbers.map((_, index) => index + 1),
    )
    survivor.child.kill('SIGKILL')
    await once(survivor.child, 'exit')
  })

  await t.test('jobs.mjs: the surviving process takes over all jobs', async (t) => {
    const jobs = ({ lines }: { lines: string[] }): number => {
      const count = (end: string): number => lines.filter((line) => line.endsWith(end)).length
      return count('runs here') - count('goes to another process')
    }
    const one = started(t, folder, 'jobs.mjs', `127.0.0.1:${ports[7001]}`)
    await until(() => jobs(one) === 8)
    const two = started(t, folder, 'jobs.mjs', `127.0.0.1:${ports[7002]}`)
    await until(() => jobs(two) > 0 && jobs(one) + jobs(two) === 8)
    const asked = ['status', '--member', `127.0.0.1:${ports[7001]}`]
    const status = started(t, folder, 'node_modules/gyre/dist/lib/cli/main.js', ...asked)
    await once(status.child, 'close')
    for (const port of [7001, 7002]) t.match(status.lines.join('\n'), `127.0.0.1:${ports[port]}`)
    one.child.kill('SIGKILL')
    await until(() => jobs(two) === 8)
    await until(() => two.lines.includes('this process owns the key "ann"'))
  })
}
