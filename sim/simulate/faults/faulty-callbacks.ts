import type { EventEmitter } from 'node:events'
import type { Cluster, ClusterRing } from '../../../lib/cluster/index.js'
import type { AnyFunction } from '../context/global-replacements.js'
import type { CallbackFaultInjector } from './callback-fault-injector.js'
import { CARRIER_HOOKS, intercept, wrapCarrier } from './interception.js'

/** Listeners that belong to the simulator's own checks. Faults are never injected into them. */
export const TRUSTED_LISTENERS: WeakSet<object> = new WeakSet()

/**
 * Wraps the listeners and handlers that a program registers on a cluster, so that faults can be
 * injected into them.
 */
export function injectIntoCluster(cluster: Cluster, injector: CallbackFaultInjector): void {
  injectIntoListeners(cluster, injector)
  injectIntoHandlers(cluster, 'handle', injector)
}

/**
 * Wraps the listeners, handlers, hooks and workers of a ring, so that faults can be injected into
 * them.
 */
export function injectIntoRing(ring: ClusterRing, injector: CallbackFaultInjector): void {
  injectIntoListeners(ring, injector)
  injectIntoHandlers(ring, 'handle', injector)
  intercept(ring, 'carry', (carry, carrier) => {
    const faulty = wrapCarrier(carrier, (hook, call) => injector.call(hook, call))
    return injector.register(CARRIER_HOOKS, () => carry(faulty))
  })
  intercept(ring, 'finalize', (finalize, hook) => {
    const faulty = faultyCallback('finalize', hook, injector)
    return injector.register(['finalize'], () => finalize(faulty))
  })
  intercept(ring, 'each', (each, worker) => {
    const slowToStop: AnyFunction = async (own) => {
      await worker(own)
      await injector.stop()
    }
    const faulty = faultyCallback('workers', slowToStop, injector)
    return injector.register(['workers'], () => each(faulty))
  })
  for (const method of ['run', 'runSlot']) {
    intercept(ring, method, (run, key, work, ...rest) => {
      return run(key, faultyCallback('runs', work, injector), ...rest)
    })
  }
}

function injectIntoHandlers(target: object, method: string, injector: CallbackFaultInjector): void {
  intercept(target, method, (add, name, handler, ...rest) => {
    const faulty = faultyCallback('handlers', handler, injector)
    return injector.register(['handlers'], () => add(name, faulty, ...rest))
  })
}

/**
 * Wraps listeners when gyre looks them up to emit an event. Wrapping them at registration would
 * break `off` and `once`, which rely on the listener's identity.
 */
function injectIntoListeners(emitter: object, injector: CallbackFaultInjector): void {
  intercept(emitter, 'rawListeners', (rawListeners: EventEmitter['rawListeners'], event) => {
    return (rawListeners(event) as AnyFunction[]).map((listener) => {
      if (TRUSTED_LISTENERS.has(listener)) return listener
      return faultyCallback('listeners', listener.bind(emitter), injector)
    })
  })
}

function faultyCallback(
  group: string,
  real: AnyFunction,
  injector: CallbackFaultInjector,
): AnyFunction {
  return (...args) => injector.call(group, () => real(...args))
}
