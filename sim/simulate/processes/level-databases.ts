import { promisify } from 'node:util'
import type { Private } from '../../sockets/node-internals.js'
import type { AnyFunction } from '../context/global-replacements.js'
import { NEVER } from '../context/never.js'

/**
 * The databases that one process has opened through an addon of LevelDB. The addon aborts Node.js if
 * a database is closed while it is in use, or is used afterwards, so every call passes through here.
 */
export class LevelDatabases {
  /** The process's version of the addon. */
  readonly view: Private = {}
  private readonly addon: Private
  /** The open databases, iterators and snapshots, each with the name of the function that closes it. */
  private readonly handles = new Map<unknown, string>()
  private readonly inFlight = new Set<Promise<unknown>>()
  /** leveldown and classic-level 1 take callbacks, and close the iterators of a database themselves. */
  private usesCallbacks = false
  private isClosed = false

  constructor(addon: Private) {
    this.addon = addon
    for (const [name, value] of Object.entries(addon)) {
      const isFunction = typeof value === 'function'
      this.view[name] = isFunction ? (...args: unknown[]) => this.call(name, args) : value
    }
  }

  async close(): Promise<void> {
    this.isClosed = true
    await Promise.allSettled(this.inFlight)
    for (const [handle, name] of [...this.handles].toReversed()) {
      const close = this.usesCallbacks ? promisify(this.addon[name]) : this.addon[name]
      await close(handle)
    }
  }

  private call(name: string, args: unknown[]): unknown {
    if (this.isClosed) return NEVER
    if (name === 'db_open') this.handles.set(args[0], 'db_close')
    if (name.endsWith('_close')) this.handles.delete(args[0])
    if (typeof args.at(-1) === 'function') return this.callWithCallback(name, args)
    const result = this.addon[name](...args)
    if (/^(iterator|snapshot)_init$/.test(name) && !this.usesCallbacks) {
      this.handles.set(result, name.replace('init', 'close'))
    }
    return typeof result?.then === 'function' ? this.track(result) : result
  }

  private callWithCallback(name: string, args: Parameters<AnyFunction>): void {
    this.usesCallbacks = true
    const callback = args.pop()
    const { promise: work, resolve: finish } = Promise.withResolvers<void>()
    this.addon[name](...args, (...results: unknown[]) => {
      finish()
      if (!this.isClosed) callback(...results)
    })
    void this.track(work)
  }

  /** The result never settles if the process exits first. */
  private track<T>(work: Promise<T>): Promise<T> {
    this.inFlight.add(work)
    return work.finally(() => {
      this.inFlight.delete(work)
      return this.isClosed ? NEVER : undefined
    })
  }
}
