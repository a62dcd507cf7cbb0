/** Reads and invalidates a cache on a ring of its own, and checks that no read is older than a deletion. */
export function cachedReads(run) {
  if (!run.uses.cache) return {}
  const [versions, deletedVersions] = [new Map(), new Map()]
  const caches = new WeakMap()

  function open({ cluster }) {
    if (caches.has(cluster)) return

    async function load(key) {
      const version = versions.get(key) ?? 0
      await run.work('load')
      return version
    }
    const ring = cluster.ring('cache', { slots: 16 })
    caches.set(cluster, run.gyre.cacheOnRing(ring, { copyMs: 0, load }))
  }

  async function read(cache, key) {
    const oldest = deletedVersions.get(key) ?? 0
    const version = await cache.get(key)
    if (version < oldest) run.fail('stale read', `"${key}" is ${version}, expected ${oldest}`)
  }

  async function change(cache, key) {
    const version = (versions.get(key) ?? 0) + 1
    versions.set(key, version)
    await cache.delete(key)
    deletedVersions.set(key, Math.max(deletedVersions.get(key) ?? 0, version))
  }

  function load() {
    run.sendInTurn('cache call', 2, (member) => {
      const act = run.dice.next() < 0.8 ? read : change
      return member.callRing(() => act(caches.get(member.cluster), `c${run.dice.below(4)}`))
    })
  }

  return { open, load }
}
