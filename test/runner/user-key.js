// Keeps the user key of members without `keys` in the checkout, so that tests and benchmarks never write
// to the home folder. Child processes receive the path even if a test replaces their environment.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import processOnSpawn from 'process-on-spawn'

const folder = join(import.meta.dirname, '../../.tap')
const path = (process.env.GYRE_USER_KEY_FILE ??= join(folder, 'user.key'))
if (path.startsWith(folder)) mkdirSync(folder, { recursive: true })
processOnSpawn.addListener(({ env }) => void (env.GYRE_USER_KEY_FILE ??= path))
