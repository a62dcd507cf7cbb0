import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import { Fleet } from './fleet.js'

const CUT_MS = 10_000
const CATCH_UP_MS = 10_000

/** Cuts a web process off from three hosts repeatedly, while it has 30 calls and 30 watchers. */
export async function checkInterruptedCaller(t: Test, cuts: number): Promise<void> {
  const fleet = new Fleet(t, 'price-member.js')
  try {
    await Promise.all(['a', 'b', 'c', 'web'].map((id) => fleet.start(id)))
    await fleet.recover()
    const web = fleet.members[3]
    await web.run('watch')
    for (let round = 1; round <= cuts; round++) {
      const heal = fleet.cut((from, to) => [from, to].includes(web.host.ip))
      const [results] = await Promise.all([web.run('raise'), sleep(CUT_MS).then(heal)])
      t.same(results, Array(30).fill(round), `every call succeeds once in cut ${round}`)
      const expected = Array(30).fill(String(round))
      const endsAt = fleet.now() + CATCH_UP_MS
      while (fleet.now() < endsAt && String(await web.run('shown')) !== String(expected))
        await sleep(100)
      t.same(await web.run('shown'), expected, 'every watcher shows the new value')
      await fleet.recover()
    }
  } finally {
    await fleet.stop()
  }
}
