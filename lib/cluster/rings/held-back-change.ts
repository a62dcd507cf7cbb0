import { GyreError } from '../../base/error.js'
import type { RingDeps } from './slots/ring-deps.js'

const REMEDY =
  'register a ring.finalize() hook that saves or drops the state for the reason "shutdown", and deploy again; alternatively, restore the earlier slots option'

/**
 * Reports that this member holds back a change of a ring's `slots`. Keys would move to other slots, and
 * gyre cannot divide a carried state among them. Returns a function that ends the report.
 */
export function reportHeldBackChange(
  { adapters, notifier, runtime }: Pick<RingDeps, 'adapters' | 'notifier' | 'runtime'>,
  name: string,
  slots: { readonly current: number; readonly next: number },
): () => void {
  const message = `ring "${name}" keeps ${slots.current} slots instead of ${slots.next}, because the change would discard its carried state`
  const since = runtime.now()
  const effect = 'the ring keeps working with the options of its earlier generation'
  const problem = { code: 'GENERATION_HELD', message, effect, help: REMEDY, urgent: false }
  const stopReporting = adapters.addStatus(() => {
    const problems = [{ ...problem, sinceMs: runtime.now() - since }]
    return { adapter: 'generations', name, counters: {}, problems }
  })
  notifier.fault(new GyreError('RING_MISMATCH', `${message}; ${REMEDY}`, { ring: name }))
  return stopReporting
}
