import type { EventEmitter } from 'node:events'
import type { Cluster, ClusterRing } from '../../lib/cluster/index.js'
import type { AnyFunction } from './global-replacements.js'
import type { CallbackFaultInjector } from './callback-fault-injector.js'
import { CARRIER_HOOKS, intercept, wrapCarrier } from './interception.js'

/** Listeners of the checks, which never misbehave. */
export const TRUSTED_LISTENERS: WeakSet<object> = new WeakSet()

/** Passes the callbacks that a program registers with a cluster through `misbehaviour`. */
export function injectIntoCluster(cluster: Cluster, misbehaviour: CallbackFaultInjector): void {
  injectIntoListeners(cluster, misbehaviour)
  injectIntoHandlers(cluster, 'handle', misbehaviour)
}

/** Passes the callbacks that a program registers with a ring through `misbehaviour`. */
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

/** gyre reads the listeners for each event, so wrapping them there leaves `off` and `once` intact. */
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
