/** Keeps a counter for each key in a live object, which loads it from a database and saves it there. */
export function liveObjects(run) {
  const { uses, ledger, options } = run
  const database = new Map()
  /** The slot of each key that has been opened. */
  const keys = new Map()
  const nameOf = (key) => `the object "${key}"`

  function open(member) {
    if (!uses.objects) return
    member.local.objects = run.gyre.objectsOnRing(member.ring, {
      idleMs: 3_000,
      timeoutMs: options.drainMs,
      async open(key, { signal }) {
        const slot = member.ring.slotOf(key)
        keys.set(key, slot)
        run.onUse?.(member, slot)
        let count = database.get(key)
        await run.work('open', signal)
        if (run.keepsState(member, slot)) ledger.verify(nameOf(key), count, member)
        return {
          key,
          write: () => (count = ledger.increment(nameOf(key), count, member, slot)),
          save: () => database.set(key, count),
        }
      },
      async close(object, reason, { key, signal }) {
        object.isDiscarded = reason === 'lost'
        if (object.isDiscarded) run.onDiscard?.(member, keys.get(key), nameOf(key))
        await run.work('close', signal)
        if (reason !== 'lost') object.save()
      },
    })
  }

  function verifySaved() {
    for (const key of keys.keys()) ledger.verify(nameOf(key), database.get(key), 'the database')
  }

  async function verify() {
    for (const key of keys.keys()) {
      const owner = run.members.find(({ ring }) => ring?.owns(key))
      await owner?.node.run(() => owner.local.objects.use(key, (object) => object.write()))
    }
  }

  function adopted(slot) {
    for (const [key, ofKey] of keys) if (ofKey === slot) ledger.forget(nameOf(key))
  }

  return { open, adopted, verify, verifySaved }
}
