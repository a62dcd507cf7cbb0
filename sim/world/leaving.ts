/** The metadata that a node publishes while it is leaving the ring. */
export const LEAVING: Uint8Array = Uint8Array.of(0xfd, 1)

export function isLeaving(meta: Uint8Array): boolean {
  return meta.length === LEAVING.length && meta.every((byte, i) => byte === LEAVING[i])
}
