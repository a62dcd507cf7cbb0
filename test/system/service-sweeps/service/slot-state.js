import { range, wait } from '../helpers.js'

const POOL_SIZE = 10

/** Opens the ring, and keeps a counter for each slot, which `carry` moves and `finalize` saves. */
export function slotState(run) {
  const { uses, ledger, plan } = run
  const database = new Map()
  /** The latest wait of each slot's `release` hook for a connection. */
  run.poolWaits = new Map()
  const nameOf = (slot) => `the counter of slot ${slot}`

  function carry(member, counters) {
    const freeAt = Array(POOL_SIZE).fill(0)
    /** Waits for one of the database connections that the `release` hooks share. */
    function takeConnection(slot) {
      const at = freeAt.indexOf(Math.min(...freeAt))
      const waitMs = Math.max(0, freeAt[at] - run.world.now)
      freeAt[at] = run.world.now + waitMs + (plan.slowMs.release ?? 0)
      run.poolWaits.set(slot, { until: run.world.now + waitMs, waitMs })
      return wait(waitMs)
    }
    const hooks = {
      async release({ slot, signal }) {
        if (uses.pool) await takeConnection(slot)
        await run.work('release', signal)
        run.log(member, 'packs', slot)
        const state = Buffer.from(`${counters.get(slot) ?? 0}`)
        counters.delete(slot)
        return state
      },
      async acquire({ slot, signal }, state) {
        run.log(member, 'unpacks', slot, `${state}`)
        const value = state === undefined ? database.get(slot) : Number(Buffer.from(state))
        await run.work('acquire', signal)
        counters.set(slot, ledger.increment(nameOf(slot), value, member, slot))
      },
    }
    let remove = member.ring.carry(hooks)
    member.local.replaceHooks = () => {
      remove()
      remove = member.ring.carry({ ...hooks })
    }
    member.local.write = (slot) => {
      counters.set(slot, ledger.increment(nameOf(slot), counters.get(slot), member, slot))
    }
  }

  function finalize(member, counters) {
    member.ring.finalize(async ({ slot, signal }, { reason }) => {
      await run.work('finalize', signal)
      run.log(member, 'finalizes', slot, reason)
      if (reason === 'shutdown') database.set(slot, counters.get(slot))
      counters.delete(slot)
    })
  }

  function open(member) {
    const ring = (member.ring = member.cluster.ring(plan.ring, member.ringOptions))
    const counters = (member.local.counters = new Map())
    if (uses.carry) carry(member, counters)
    if (uses.finalize) finalize(member, counters)
    if (!uses.listeners) return
    ring.on('prepare', () => run.work('onPrepare'))
    ring.on('release', () => run.work('onRelease'))
  }

  async function verify() {
    const ownerOf = (slot) => run.members.find(({ ring }) => ring?.owned.includes(slot))
    const isRestored = (slot) => ownerOf(slot)?.local.counters.has(slot)
    const slots = uses.carry
      ? range(plan.slots).filter((slot) => run.keepsState(undefined, slot))
      : []
    const describe = () => `slots ${slots.filter((slot) => !isRestored(slot))}`
    await run.eventually(
      'never restored',
      () => slots.every(isRestored),
      describe,
      run.limits.leaveMs,
    )
    for (const slot of slots.filter(isRestored)) {
      ledger.verify(nameOf(slot), ownerOf(slot).local.counters.get(slot), ownerOf(slot))
    }
  }

  function verifySaved() {
    for (const slot of range(uses.carry ? plan.slots : 0)) {
      ledger.verify(nameOf(slot), database.get(slot), 'the database')
    }
  }

  return { open, adopted: (slot) => ledger.forget(nameOf(slot)), verify, verifySaved }
}
