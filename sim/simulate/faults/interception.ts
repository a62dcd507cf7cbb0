import type { StateTransferHooks, SlotContext } from '../../../lib/cluster/index.js'
import type { AnyFunction } from '../context/global-replacements.js'
import type { Call } from './callback-fault-injector.js'

export const CARRIER_HOOKS: readonly string[] = ['acquire', 'release', 'invalidate']

/** Replaces a method of one object. The replacement receives the original as its first argument. */
export function intercept(target: object, method: string, replacement: AnyFunction): void {
  const methods = target as Record<string, AnyFunction>
  const original = methods[method]
  methods[method] = (...args) => replacement(original.bind(target), ...args)
}

/**
 * Returns a copy of a ring's state transfer hooks in which every hook is called through `around`.
 */
export function wrapCarrier(
  carrier: StateTransferHooks,
  around: (hook: string, call: Call, own: SlotContext, state?: Uint8Array) => unknown,
): StateTransferHooks {
  const hooks = carrier as unknown as Record<string, AnyFunction>
  const wrapped = Object.create(carrier) as Record<string, AnyFunction>
  for (const hook of CARRIER_HOOKS.filter((name) => typeof hooks[name] === 'function')) {
    wrapped[hook] = (own, ...rest) => around(hook, () => hooks[hook](own, ...rest), own, rest[0])
  }
  return wrapped as unknown as StateTransferHooks
}

/**
 * Calls a callback and reports its outcome to `settled`. The caller gets the same kind of return
 * value as it would from calling the callback directly. In particular, a lazy thenable still starts
 * only when the caller awaits it.
 */
export function observeCall(
  call: Call,
  settled: (succeeded: boolean, value?: unknown) => void,
): unknown {
  let result: unknown
  try {
    result = call()
  } catch (error) {
    settled(false)
    throw error
  }
  const watch = (promise: Promise<unknown>): Promise<unknown> => {
    promise.then(
      (value) => settled(true, value),
      () => settled(false),
    )
    return promise
  }
  if (result instanceof Promise) return watch(result)
  if (typeof (result as PromiseLike<unknown> | undefined)?.then !== 'function') {
    settled(true, result)
    return result
  }
  const then: AnyFunction = (...reactions) => watch(Promise.resolve(result)).then(...reactions)
  // oxlint-disable-next-line unicorn/no-thenable -- it stands in for the callback's thenable
  return { then }
}
