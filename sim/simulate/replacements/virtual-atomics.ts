import { divert } from '../context/replaced-properties.js'

interface Waiter {
  readonly byteOffset: number
  readonly wake: () => void
}

/**
 * Gives `Atomics.waitAsync` a virtual timeout. V8 cannot remove one of its waiters, so the simulator
 * keeps those that have a timeout in a list of its own, which only simulated code can notify.
 */
export function replaceAtomicWaits(): void {
  const waitersByBuffer = new WeakMap<ArrayBufferLike, Set<Waiter>>()

  divert(Atomics, 'waitAsync', ({ context, args, real }) => {
    const [array, index, expected, timeoutMs] = args
    if (!(timeoutMs > 0 && timeoutMs < Infinity)) return real(...args)
    // The real function validates the arguments, and compares the values.
    const immediate = real(array, index, expected, 0)
    if (immediate.value === 'not-equal') return immediate
    const waiters = waitersByBuffer.get(array.buffer) ?? new Set()
    waitersByBuffer.set(array.buffer, waiters)
    const { promise, resolve } = Promise.withResolvers()
    const finish = (result: string): void => {
      cancel()
      waiters.delete(waiter)
      resolve(result)
    }
    const waiter = { byteOffset: byteOffsetOf(array, index), wake: () => finish('ok') }
    const cancel = context.after(Number(timeoutMs), () => finish('timed-out'))
    waiters.add(waiter)
    return { async: true, value: promise }
  })

  divert(Atomics, 'notify', ({ args: [array, index, count = Infinity], real }) => {
    const realCount = real(array, index, count)
    const woken = [...(waitersByBuffer.get(array.buffer) ?? [])]
      .filter(({ byteOffset }) => byteOffset === byteOffsetOf(array, index))
      .slice(0, Math.max(0, count - realCount))
    for (const { wake } of woken) wake()
    return realCount + woken.length
  })
}

function byteOffsetOf(array: Int32Array | BigInt64Array, index = 0): number {
  return array.byteOffset + index * array.BYTES_PER_ELEMENT
}
