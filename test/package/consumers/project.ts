import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Test } from 'tap'
import '../../support/children.js'

export const run = promisify(execFile)
export const bin = (name: string): string => join(process.cwd(), 'node_modules/.bin', name)
/**
 * The compilers that users are expected to have: the newest TypeScript, and the last version that
 * supports legacy module resolution.
 */
export const TSC = join(process.cwd(), 'node_modules/typescript-native/bin/tsc')
export const TSC_6 = join(process.cwd(), 'node_modules/typescript/bin/tsc')

/** A second call of `t.testdir()` would delete the projects that the test is still running. */
const testFolders = new WeakMap<Test, string>()

/**
 * Creates a new project folder that contains the sample service and `files`, with gyre linked into
 * node_modules.
 */
export function project(t: Test, files: Readonly<Record<string, string>>): string {
  const parent = testFolders.get(t) ?? t.testdir()
  testFolders.set(t, parent)
  const dir = mkdtempSync(join(parent, 'project-'))
  mkdirSync(join(dir, 'node_modules'))
  symlinkSync(process.cwd(), join(dir, 'node_modules/gyre'))
  symlinkSync(join(process.cwd(), 'node_modules/@types'), join(dir, 'node_modules/@types'))
  cpSync('test/package/consumers/service.ts', join(dir, 'service.ts'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text)
  return dir
}

/** Runs a compiler. The result is empty only if the compiler succeeded without any diagnostics. */
export function diagnosticsOf(tsc: string, args: readonly string[], cwd?: string): Promise<string> {
  return run(tsc, args, { cwd }).then(
    ({ stdout }) => stdout,
    ({ stdout, message }) => `${stdout}${message}`,
  )
}

/** Type-checks the sample service in strict mode, and returns the compiler's diagnostics. */
export async function complaints(
  t: Test,
  tsc: string,
  ...flags: readonly string[]
): Promise<string> {
  const cwd = project(t, { 'package.json': '{"type":"module"}' })
  const strict = ['--strict', '--exactOptionalPropertyTypes', '--types', 'node']
  const args = ['--ignoreConfig', '--noEmit', '--target', 'es2022', ...strict, ...flags]
  return diagnosticsOf(tsc, [...args, 'service.ts'], cwd)
}
