import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Test } from 'tap'

/**
 * Replaces `performance.now` and the timeouts and intervals of `node:timers` until the test ends.
 * Returns a function that advances the time.
 */
export function useVirtualTimers(t: Test): (ms: number) => Promise<void> {
  let now = 0
  const pending = new Map<object, { readonly at: number; readonly fire: () => void }>()
  const start = (isRepeated: boolean) => (run: () => void, ms: number) => {
    const fire = (): void => {
      if (isRepeated) timer.refresh()
      else pending.delete(timer)
      run()
    }
    const timer = {
      unref: (): object => timer,
      refresh: (): void => void pending.set(timer, { at: now + ms, fire }),
    }
    timer.refresh()
    return timer
  }
  const clear = (timer: object): boolean => pending.delete(timer)
  const { setTimeout, setInterval, clearTimeout, clearInterval } = timers
  const replace = (functions: object): void => {
    Object.assign(timers, functions)
    syncBuiltinESMExports()
  }
  replace({
    setTimeout: start(false),
    setInterval: start(true),
    clearTimeout: clear,
    clearInterval: clear,
  })
  performance.now = () => now
  t.teardown(() => {
    replace({ setTimeout, setInterval, clearTimeout, clearInterval })
    Reflect.deleteProperty(performance, 'now')
  })
  return async (ms) => {
    for (const end = now + ms; ;) {
      await nextTurn()
      await nextTurn()
      const [first] = [...pending.values()].sort((one, other) => one.at - other.at)
      now = Math.min(end, first?.at ?? end)
      if (first === undefined || first.at > end) return
      first.fire()
    }
  }
}
