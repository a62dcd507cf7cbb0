/** A request and its response each take this long. */
const ONE_WAY_MS = 1

const travel = () => new Promise((resolve) => setTimeout(resolve, ONE_WAY_MS))

/**
 * Creates a shared store for the simulator, which counts its requests and the rows that it lists. It lists
 * waiting rows by slot, as the stores for PostgreSQL and Redis do, but does not batch requests.
 */
export function countingDatabase() {
  const counts = { requests: 0, listed: 0 }
  const types = new Map()
  const request = async (work) => {
    await travel()
    counts.requests++
    const result = work()
    await travel()
    return result
  }
  const pageOf = (keys, { cursor = '', limit }) => {
    const page = keys.filter((key) => key > cursor).sort()
    counts.listed += Math.min(page.length, limit)
    return page.length <= limit
      ? { keys: page }
      : { keys: page.slice(0, limit), cursor: page[limit - 1] }
  }
  function open({ type, ring }) {
    if (!types.has(type)) types.set(type, { rows: new Map(), wakes: new Map() })
    const { rows, wakes } = types.get(type)
    const commit = (key, etag, row) => {
      if (rows.get(key)?.etag !== etag) return false
      if (row === undefined) return true
      if (row === null) rows.delete(key)
      else rows.set(key, row)
      if (row?.wakeAt === undefined) wakes.delete(key)
      else wakes.set(key, row.wakeAt)
      return true
    }
    const due = (now, page) => {
      const slots = page.slots && new Set(page.slots)
      const keys = []
      for (const [key, wakeAt] of wakes) {
        if (wakeAt > now || wakeAt < page.from) continue
        if (wakeAt !== 0 || slots === undefined || slots.has(ring.slotOf(key))) keys.push(key)
      }
      return pageOf(keys, page)
    }
    return {
      listsBySlot: true,
      load: (key) => request(() => rows.get(key)),
      commit: (key, etag, row) => request(() => commit(key, etag, row)),
      due: (now, page) => request(() => due(now, page)),
      keys: (page) => request(() => pageOf([...rows.keys()], page)),
    }
  }
  return { store: { shared: true, open }, counts }
}
