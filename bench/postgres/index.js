// Compares gyre on PostgreSQL with what its users would otherwise write or install. `--set parts=NAME`
// runs one part, `--set standby=1` adds a synchronous standby, and `--set compare=1` adds a release.
import { describeCalls, measureCalls } from './calls.js'
import { describeJobs, measureJobs } from './jobs.js'
import { withServer } from './server.js'
import { describeTypes, measureTypes } from './types.js'

const PARTS = {
  calls: [measureCalls, describeCalls],
  jobs: [measureJobs, describeJobs],
  types: [measureTypes, describeTypes],
}
export const POSTGRES_PARTS = Object.keys(PARTS)

export function benchPostgres({ parts = POSTGRES_PARTS.join(), ...sizes }) {
  const names = parts.split(',')
  const unknown = names.find((part) => !POSTGRES_PARTS.includes(part))
  if (unknown !== undefined) {
    throw new Error(`expected one of the parts ${POSTGRES_PARTS}, got "${unknown}"`)
  }
  const settings = { rounds: 5, scale: 1, release: '752816d', ...sizes }
  return withServer(settings, async (server) => {
    const results = {}
    for (const part of names) {
      results[part] = { server: server.name, figures: await PARTS[part][0](server, settings) }
    }
    return results
  })
}

export function describePostgres(results) {
  return Object.entries(results).flatMap(([part, { figures, server }]) =>
    PARTS[part][1](figures, server),
  )
}
