// Compares the memory store with peers on Redis, first with equal encryption, copies and acknowledgements, and
// then with the peers' defaults. `--set parts=writes` or `--set parts=jobs` runs one part.
import { describeJobs, measureJobs } from './jobs.js'
import { withRedisSetUps } from './servers.js'
import { describeWrites, measureWrites } from './writes.js'

const PARTS = { writes: [measureWrites, describeWrites], jobs: [measureJobs, describeJobs] }
export const SAFETY_PARTS = Object.keys(PARTS)

export function benchSafety({ parts = SAFETY_PARTS.join(), rounds = 9, scale = 1 }) {
  const names = parts.split(',')
  const unknown = names.find((part) => !SAFETY_PARTS.includes(part))
  if (unknown !== undefined) {
    throw new Error(`expected one of the parts ${SAFETY_PARTS}, got "${unknown}"`)
  }
  return withRedisSetUps(async (peers) => {
    const results = {}
    for (const part of names) {
      results[part] = await PARTS[part][0](peers, { rounds, scale })
    }
    return results
  })
}

export function describeSafety(results) {
  return Object.entries(results).flatMap(([part, result]) => PARTS[part][1](result))
}
