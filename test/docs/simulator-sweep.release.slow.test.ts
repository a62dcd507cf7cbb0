import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { project, run } from '../package/consumers/project.js'
import { CART_FILES, GUIDE, REPAIRED_CART } from './simulator-cart.js'

t.test("the guide's commands find and shrink the bug that its repair removes", async (t) => {
  const cwd = project(t, CART_FILES)
  const commands = /^gyre sim sweep cart[^`]*/m.exec(readFileSync(GUIDE, 'utf8'))![0]
  const [sweep, shrink, replay] = commands.split('\n')
  async function gyre(command, earlier = { stdout: '' }) {
    const token = /gyre sim replay (\S+)/.exec(earlier.stdout)?.[1]
    const args = command
      .replace(/\w*TOKEN/, token)
      .split(' ')
      .with(0, resolve('dist/lib/cli/main.js'))
    const { code = 0, stdout } = await run(process.execPath, args, { cwd }).catch((error) => error)
    t.comment(stdout)
    return { code, stdout }
  }
  const failure = { code: 1, stdout: /item-\d+ was lost/ }

  const swept = await gyre(sweep)
  t.match(swept, failure)
  const shrunk = await gyre(shrink, swept)
  const [, before, after] = /(\d+) → (\d+) faults/.exec(shrunk.stdout)!.map(Number)
  t.ok(after > 0 && after < before)
  t.match(await gyre(replay, shrunk), failure)

  writeFileSync(join(cwd, 'cart.js'), REPAIRED_CART)
  t.match(await gyre(replay, shrunk), { stdout: /\bpass\b/ })
  t.match(await gyre(sweep), { code: 0, stdout: '20 of 20 runs' })
})
