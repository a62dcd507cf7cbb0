// Waits until the processes that run member.js report the expected view of the cluster.
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../support/until.js'
import type { MemberProcess } from '../../support/member-process.js'

const SLOTS = 32

async function untilViews(
  members: readonly MemberProcess[],
  holds: (views: any[]) => boolean,
): Promise<number> {
  const from = performance.now()
  let views: unknown[] = []
  await until(async () => {
    views = await Promise.all(members.map((member) => member.run('view')))
    return holds(views) || sleep(50, false)
  }, 90_000).catch((cause) => {
    throw new Error(`the last views were ${JSON.stringify(views)}`, { cause })
  })
  return Math.round(performance.now() - from)
}

/** Waits until each member lists exactly these members, and returns the milliseconds that passed. */
export function untilAgreed(members: readonly MemberProcess[]): Promise<number> {
  return untilViews(members, (views) =>
    views.every(
      ({ alive, size }) => size === members.length && members.every(({ id }) => alive.includes(id)),
    ),
  )
}

/** Waits until the members agree, are ready, and share all slots. */
export async function untilSettled(members: readonly MemberProcess[]): Promise<void> {
  await untilAgreed(members)
  await untilViews(members, (views) => {
    const total = views.reduce((sum, { owned }) => sum + owned, 0)
    return total === SLOTS && views.every(({ isReady, owned }) => isReady && owned > 0)
  })
}
