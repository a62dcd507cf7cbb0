import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { project, run, TSC } from '../package/consumers/project.js'

/** Compiles the template `workers` in a new folder, after `edit` has changed one source file. */
export async function compileWorkers(
  t: Test,
  edit = (code: string) => code,
  name = 'workers.ts',
): Promise<string> {
  const cwd = project(t, { 'package.json': '{"type":"module"}' })
  cpSync('examples/workers-service', cwd, { recursive: true })
  for (const shared of ['tsconfig.json', 'src/settings.ts'])
    cpSync(join('examples/new-service', shared), join(cwd, shared))
  const file = join(cwd, 'src', name)
  writeFileSync(file, edit(readFileSync(file, 'utf8')))
  await run(TSC, [], { cwd })
  return cwd
}
