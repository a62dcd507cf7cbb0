import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { simulate } from '../../../sim/simulate/simulate.js'

/** Writes a project to a folder whose name contains a space, and returns the first file's path. */
export function entryOf(t, files) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'gyre exec-')))
  t.teardown(() => rmSync(folder, { recursive: true }))
  for (const [name, code] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), code)
  }
  return join(folder, Object.keys(files)[0])
}

/** Runs a project for a second, and then `main`, which by default returns the output of node 0. */
export function running(t, files, main = (world) => world.node(0).output, options = {}) {
  const entry = typeof files === 'string' ? files : entryOf(t, files)
  const program = (node) => node.exec(entry, { env: { ZONE: `z${node.index}` }, args: ['--fast'] })
  return simulate({ nodes: 1, program, ...options }, async (world) => {
    await world.sleep(1_000)
    return main(world)
  })
}
