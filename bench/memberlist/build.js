// Builds main.go with Debian's packages `golang-go` and `golang-github-hashicorp-memberlist-dev`.
import { execFile } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

/**
 * Builds the program in a new temporary folder. Resolves with the program's path and the version of
 * memberlist, or with undefined if Go or memberlist is not installed.
 */
export async function buildMemberlist() {
  const run = promisify(execFile)
  const program = join(mkdtempSync(join(tmpdir(), 'gyre-memberlist-')), 'memberlist')
  const main = fileURLToPath(new URL('main.go', import.meta.url))
  const env = { ...process.env, GO111MODULE: 'off', GOPATH: '/usr/share/gocode' }
  try {
    await run('go', ['build', '-o', program, main], { env })
    const name = 'golang-github-hashicorp-memberlist-dev'
    const { stdout } = await run('dpkg-query', ['-f', '${Version}', '-W', name])
    return { program, version: stdout.split('-')[0] }
  } catch {
    return undefined
  }
}
