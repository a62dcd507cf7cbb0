import type { ResolvedFault } from '../../scenarios/fault-spec.js'
import type { UserProcess } from '../processes/user-process.js'

/** Calls a user's callback with arguments that are already bound. */
export type Call = () => unknown
type Remover = () => void

interface ActiveFault {
  readonly fault: ResolvedFault
  /** A call to a user's callback, with the arguments already bound. */
  readonly resumes: (() => void)[]
}

interface Registration {
  readonly groups: readonly string[]
  replace(): void
}

const CALL_FAULT_MODES = ['slow', 'throw', 'reject', 'thenable', 'hang']

/** Applies the `misbehave` faults of one node to the callbacks of its current process. */
export class CallbackFaultInjector {
  private readonly current: () => UserProcess
  private readonly active = new Set<ActiveFault>()
  private readonly registrations = new WeakMap<UserProcess, Set<Registration>>()

  constructor(current: () => UserProcess) {
    this.current = current
  }

  /** Starts a fault, and returns a function that ends it. */
  begin(fault: ResolvedFault): () => void {
    const active: ActiveFault = { fault, resumes: [] }
    this.active.add(active)
    const instance = this.current()
    instance.when(() => {
      for (const { groups, replace } of this.registrations.get(instance) ?? []) {
        if (this.pick(groups, ['twice'], [active]) !== undefined) replace()
      }
    })
    return () => {
      this.active.delete(active)
      for (const resume of active.resumes) resume()
    }
  }

  /**
   * Calls a user's callback. If an active fault selects this call, the call is delayed, fails, or
   * returns a lazy thenable.
   */
  call(group: string, call: Call): unknown {
    const picked = this.pick([group], CALL_FAULT_MODES)
    if (picked === undefined) return call()
    const { how, active } = picked
    if (how === 'thenable') return lazyThenable(call)
    if (how === 'throw' || how === 'reject') {
      const error = new Error(`the injected fault 'misbehave' made this callback (${group}) ${how}`)
      if (how === 'throw') throw error
      return Promise.reject(error)
    }
    // A real callback can stall either before or after doing its work, so choose between the two at
    // random.
    if (this.draw() < 0.5) return this.wait(how, active).then(call)
    return Promise.resolve(call()).finally(() => this.wait(how, active))
  }

  /**
   * Delays the exit of a worker if a `slow` or `hang` fault is active at that moment. This lets a
   * fault affect workers that started before the fault began.
   */
  stop(): Promise<void> | undefined {
    const picked = this.pick(['workers'], ['slow', 'hang'])
    return picked && this.wait(picked.how, picked.active)
  }

  /**
   * Registers a user's callback by calling `add`, and returns a function that unregisters it. If a
   * `late` fault is active, the registration is delayed. A later fault may also unregister the
   * callback and register it again.
   */
  register(groups: readonly string[], add: () => Remover): Remover {
    const instance = this.current()
    const late = this.pick(groups, ['late'])
    let isAdded = late === undefined
    let remove = isAdded
      ? add()
      : instance.after(late!.active.fault.number('ms'), () => {
          isAdded = true
          remove = add()
        })
    const replace = (): void => {
      if (!isAdded) return
      const removeOld = remove
      removeOld()
      remove = add()
      // Call the old unregister function a second time, to verify that a repeated call does not
      // remove the new registration.
      removeOld()
    }
    const registration = { groups, replace }
    const all = this.registrations.get(instance) ?? new Set()
    this.registrations.set(instance, all.add(registration))
    return () => {
      all.delete(registration)
      remove()
    }
  }

  private pick(
    groups: readonly string[],
    modes: readonly string[],
    faults: Iterable<ActiveFault> = this.active,
  ): { readonly how: string; readonly active: ActiveFault } | undefined {
    for (const active of faults) {
      const { fault } = active
      const wanted = fault.word('how')
      if (!['all', ...groups].includes(fault.word('callbacks'))) continue
      if (![...modes, 'mixed'].includes(wanted) || this.draw() >= fault.number('rate')) continue
      return {
        active,
        how: wanted === 'mixed' ? modes[Math.floor(this.draw() * modes.length)] : wanted,
      }
    }
    return undefined
  }

  private wait(how: string, { fault, resumes }: ActiveFault): Promise<void> {
    const instance = this.current()
    return new Promise((resolve) => {
      if (how === 'slow') instance.after(fault.number('ms'), resolve)
      else if ([...this.active].some((one) => one.fault === fault)) {
        resumes.push(() => instance.when(resolve))
      } else resolve()
    })
  }

  private draw(): number {
    return (this.current().random() >>> 0) / 2 ** 32
  }
}

/** Returns a thenable that starts its work only when it is awaited, as query builders do. */
function lazyThenable(call: Call): PromiseLike<unknown> {
  // oxlint-disable-next-line unicorn/no-thenable -- a thenable is the purpose of this function
  return { then: (resolve, reject) => Promise.resolve().then(call).then(resolve, reject) }
}
