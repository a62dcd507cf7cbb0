import type { CallWatcher } from '../../../lib/base/call-watchers.js'
import type { UserProcess } from '../processes/user-process.js'
import type { WriteKinds } from './write-kinds.js'

/** Reports each successful entity call of a process as a write, so that a fault can begin at its return. */
export function entityCallWatcher(instance: UserProcess, kinds: WriteKinds): CallWatcher {
  return async (content, result) => {
    // The types that gyre opens for itself have this prefix.
    if (content.startsWith('gyre:')) return result
    kinds.noteCall(instance.index)
    const value = await result
    let isHeld = false
    const hold = (): void => void (isHeld = true)
    instance.noteWrite({ to: 'entity', content, hold })
    // The fault's event is already scheduled, so it precedes this one.
    if (isHeld) await new Promise<void>((resolve) => instance.soon(resolve))
    return value
  }
}
