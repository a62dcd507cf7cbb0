/** The code that handles a request on its owner, whether the request came over HTTP, a route or `ring.run`. */
export function handler(run) {
  const { uses, ledger, gyre } = run

  /** Returns the calls that a handler makes to other rings. */
  function dependenciesOf({ cluster, node }) {
    const calls = []
    if (uses.callsRoute) {
      const route = cluster.ring('prices', { slots: 16 }).route('read')
      route.handle(() => 0)
      calls.push((id) => route.forward(id, 0))
    }
    if (uses.callsCache) {
      const cache = gyre.cacheOnRing(cluster.ring('profiles', { slots: 16 }), {
        load: async () => 0,
      })
      calls.push((id) => cache.get(`${id}`))
    }
    if (uses.callsEntity) {
      class Counter extends gyre.Entity {
        state = 0
        add() {
          return ++this.state
        }
      }
      const counters = gyre.entities(cluster, 'counters', Counter, {
        store: node.store.entities,
        ring: { slots: 16 },
      })
      calls.push((id) => counters.get(`${id % 16}`).add())
    }
    return calls
  }

  // A process that reopens the main ring keeps its other rings.
  const dependencies = new WeakMap()

  function open(member) {
    const { cluster, local } = member
    if (!dependencies.has(cluster)) dependencies.set(cluster, dependenciesOf(member))

    async function work({ key, id, isQuick }, own, signal) {
      if (!isQuick) await run.work('handler', signal)
      for (const call of dependencies.get(cluster)) await call(id)
      if (uses.stateless) return
      if (!own.check() && run.covers(member, own.slot)) {
        return run.fail('slot taken', `from request ${id} for slot ${own.slot} on ${member}`)
      }
      local.write?.(own.slot)
      await local.objects?.use(key, (object) => object.write())
      if (uses.balance) member.ring.reportCost(key, member.index === 0 ? 1_000 : 100)
    }

    local.handle = (request, own, signal) => {
      const { key, id } = request
      run.log(member, 'handles', id, `in slot ${own.slot}`)
      run.onUse?.(member, own.slot)
      if (!request.idempotent) ledger.startOnce('request', id, member)
      const name = uses.exclusive ? `a request for "${key}"` : `request ${id}`
      return ledger.occupy(member, name, uses.stateless ? undefined : own.slot, () =>
        work(request, own, signal),
      )
    }
  }

  return { open }
}

/** Starts a load that keeps some slots busy at all times. `send` receives a member and a request. */
export function sendLoad(run, kind, send) {
  const { uses, plan, dice } = run
  const { handler: handlerMs = 0 } = plan.slowMs
  const sendFor = (keyOf, isQuick) => (member, id) => send(member, { key: keyOf(id), id, isQuick })
  if (uses.exclusive) {
    for (const key of ['a', 'b'])
      run.sendInTurn(
        kind,
        plan.callers,
        sendFor(() => key),
      )
  } else if (uses.crowd) {
    const keys = keyOfEachSlot(run)
    run.sendSteadily(
      kind,
      Math.max(5, (0.7 * handlerMs) / plan.slots),
      sendFor((id) => keys[id % keys.length]),
    )
  } else {
    run.sendSteadily(
      kind,
      Math.max(150, handlerMs / 8),
      sendFor(() => `k${Math.floor(dice.next() ** 3 * 4)}`),
    )
  }
  if (uses.quick)
    run.sendSteadily(
      kind,
      Math.max(150, handlerMs / 20),
      sendFor(() => `k${dice.below(64)}`, true),
    )
}

export function keyOfEachSlot({ serving: [{ ring }], plan }, prefix = 'k') {
  const keys = new Map()
  for (let index = 0; keys.size < plan.slots; index++)
    keys.set(ring.slotOf(`${prefix}${index}`), `${prefix}${index}`)
  return [...keys.values()]
}
