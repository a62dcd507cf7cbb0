/** Keeps a counter for each key in a live object, which loads it from a database and saves it there. */
export function liveObjects(run) {
  const { uses, ledger, options } = run
  const database = new Map()
  const keys = new Set()
  const nameOf = (key) => `the object "${key}"`

  function open(member) {
    if (!uses.objects) return
    member.local.objects = run.gyre.objectsOnRing(member.ring, {
      idleMs: 3_000,
      timeoutMs: options.drainMs,
      async open(key, { slot, signal }) {
        keys.add(key)
        let count = database.get(key)
        await run.work('open', signal)
        ledger.verify(nameOf(key), count, member)
        return {
          write: () => (count = ledger.increment(nameOf(key), count, member, slot)),
          save: () => database.set(key, count),
        }
      },
      async close(object, reason, { signal }) {
        await run.work('close', signal)
        if (reason !== 'lost') object.save()
      },
    })
  }

  function verifySaved() {
    for (const key of keys) ledger.verify(nameOf(key), database.get(key), 'the database')
  }

  async function verify() {
    for (const key of keys) {
      const owner = run.members.find(({ ring }) => ring?.owns(key))
      await owner?.node.run(() => owner.local.objects.use(key, (object) => object.write()))
    }
  }

  return { open, verify, verifySaved }
}
