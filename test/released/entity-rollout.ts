import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { withService } from '../../bench/entities/service.js'
import '../support/children.js'
import { startPostgres } from '../support/postgres.js'
import { built } from './releases.js'

const MEMBERS = 3
const KEYS = 200
const CALLERS_PER_MEMBER = 2
const BURST_MS = 150

/**
 * Replaces the members of a service one at a time, while every member appends unique values to
 * entities and reads them. The responses are then compared with the final state.
 */
export async function checkEntityRollout(
  t: Test,
  commit: string,
  system: 'memory' | 'postgres',
): Promise<void> {
  const [old, now] = [built(commit), process.cwd()]
  const folder = t.testdir()
  const server = system === 'postgres' ? await startPostgres() : undefined
  t.teardown(() => server?.stop())

  const options = { system, address: server?.url, build: old, isEncrypted: true }
  await withService(options, MEMBERS, async (service: any) => {
    /** Replaces the oldest member, and waits only until its successor is ready. */
    const replace = async (stop: 'leave' | 'kill', keepsIdentity: boolean): Promise<void> => {
      await service.prepareReplacement()
      await service.callAll('burst', { ms: BURST_MS })
      await sleep(BURST_MS / 3)
      const [oldest] = service.members
      await service[stop](oldest)
      await service.replace(oldest, { keepsIdentity })
    }

    await service.share('fill', KEYS, { bytes: 10 })
    await service.startLoad(KEYS, CALLERS_PER_MEMBER)
    for (const [name, build] of Object.entries({ update: now, rollback: old })) {
      service.build = build
      for (let replaced = 0; replaced < MEMBERS - 1; replaced++) {
        await replace('leave', replaced % 2 === 0)
      }
      await service.stabilise()
      for (const [at, member] of service.members.entries()) {
        const file = join(folder, `${name}-${at}.jsonl`)
        const result = await member.call('exportLogs', { file })
        t.has(result, { exported: KEYS }, `member ${at} exports during the ${name}`)
      }
      await replace('leave', true)
      if (build === old) continue
      // The members that are rolled back inherit the state of a failover among updated members.
      await service.stabilise()
      await replace('kill', true)
      await service.stabilise()
    }
    // A crash makes members of both builds agree on a failover.
    service.build = now
    await replace('leave', true)
    await service.stabilise()
    await replace('kill', true)

    await service.stabilise()
    const { calls, ...violations } = await service.check()
    t.ok(calls > 500, `${calls} calls`)
    t.same(violations, {
      lost: 0,
      duplicated: 0,
      failed: 0,
      inconsistent: 0,
      firstErrors: [],
      firstFaults: [],
    })
  })
}
