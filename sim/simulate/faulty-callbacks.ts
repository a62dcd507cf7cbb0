import type { EventEmitter } from 'node:events'
import type { Cluster, ClusterRing } from '../../lib/cluster/index.js'
import type { AnyFunction } from './global-replacements.js'
import type { CallbackFaultInjector } from './callback-fault-injector.js'
import { CARRIER_HOOKS, intercept, wrapCarrier } from './interception.js'

/** Listeners that belong to the simulator's own checks. Faults are never injected into them. */
export const TRUSTED_LISTENERS: WeakSet<object> = new WeakSet()

/**
 * Makes the listeners and handlers that a program registers on a cluster subject to injected
 * faults.
 */
export function injectIntoCluster(cluster: Cluster, misbehaviour: CallbackFaultInjector): void {
  injectIntoListeners(cluster, misbehaviour)
  injectIntoHandlers(cluster, 'handle', misbehaviour)
}

/** Makes the listeners, handlers, hooks and workers of a ring subject to injected faults. */
export function injectIntoRing(ring: ClusterRing, misbehaviour: CallbackFaultInjector): void {
  injectIntoListeners(ring, misbehaviour)
  injectIntoHandlers(ring, 'handle', misbehaviour)
  intercept(ring, 'carry', (carry, carrier) => {
    const faulty = wrapCarrier(carrier, (hook, call) => misbehaviour.call(hook, call))
    return misbehaviour.register(CARRIER_HOOKS, () => carry(faulty))
  })
  intercept(ring, 'finalize', (finalize, hook) => {
    const faulty = faultyCallback('finalize', hook, misbehaviour)
    return misbehaviour.register(['finalize'], () => finalize(faulty))
  })
  intercept(ring, 'each', (each, worker) => {
    const slowToStop: AnyFunction = async (own) => {
      await worker(own)
      await misbehaviour.stop()
    }
    const faulty = faultyCallback('workers', slowToStop, misbehaviour)
    return misbehaviour.register(['workers'], () => each(faulty))
  })
  for (const method of ['run', 'runSlot']) {
    intercept(ring, method, (run, key, work, ...rest) => {
      return run(key, faultyCallback('runs', work, misbehaviour), ...rest)
    })
  }
}

function injectIntoHandlers(
  target: object,
  method: string,
  misbehaviour: CallbackFaultInjector,
): void {
  intercept(target, method, (add, name, handler, ...rest) => {
    const faulty = faultyCallback('handlers', handler, misbehaviour)
    return misbehaviour.register(['handlers'], () => add(name, faulty, ...rest))
  })
}

/**
 * Wraps listeners when gyre looks them up to emit an event. Wrapping them at registration would
 * break `off` and `once`, which rely on the listener's identity.
 */
function injectIntoListeners(emitter: object, misbehaviour: CallbackFaultInjector): void {
  intercept(emitter, 'rawListeners', (rawListeners: EventEmitter['rawListeners'], event) => {
    return (rawListeners(event) as AnyFunction[]).map((listener) => {
      if (TRUSTED_LISTENERS.has(listener)) return listener
      return faultyCallback('listeners', listener.bind(emitter), misbehaviour)
    })
  })
}

function faultyCallback(
  group: string,
  real: AnyFunction,
  misbehaviour: CallbackFaultInjector,
): AnyFunction {
  return (...args) => misbehaviour.call(group, () => real(...args))
}
