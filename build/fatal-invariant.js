// Replaces lib/base/invariant.ts in the checked build. The surrounding code could catch an error, so a
// violation terminates its thread or process instead. A sweep then reports the seed as failed.
import { writeSync } from 'node:fs'

// The simulator replaces `process.exit` during a run.
const { exit } = process

export function invariant(condition, expected) {
  if (condition) return
  writeSync(2, `${new Error(`an invariant is violated: expected ${expected}`).stack}\n`)
  exit(1)
}
