import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import type { Cluster } from '../../lib/index.js'
import { observe } from '../../lib/observe/index.js'

export const TOKEN = 'a token of sixteen characters'

/** Starts an admin server whose admin token is stored in `folder`. */
export async function startAdminServer(t: Test, member: Cluster, folder: string) {
  const tokenFile = join(folder, 'token')
  writeFileSync(tokenFile, TOKEN, { mode: 0o600 })
  const server = observe(member, { tokenFile })
  t.teardown(() => server.close())
  return { url: await server.listen(), tokenFile }
}
