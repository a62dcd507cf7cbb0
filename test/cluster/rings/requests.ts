import type { ClusterRing } from '../../../lib/index.js'

export const NOTHING: Uint8Array = new Uint8Array(0)

/** Finds keys that a member owns. */
export function keysOf(ring: ClusterRing, owner: string, count: number): string[] {
  const keys = Array.from({ length: 200 }, (_, i) => `key ${i}`)
  return keys.filter((key) => ring.owner(key)?.member.id === owner).slice(0, count)
}

/** Resolves with "ok", or with the code of the error. */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'ok',
    ({ code }) => code,
  )
}

/** Returns a promise that stays pending until `open` is called. */
export function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open!: () => void
  const opened = new Promise<void>((resolve) => (open = resolve))
  return { opened, open }
}
