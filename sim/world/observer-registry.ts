import type { Observer } from './observer.js'

const HOOKS = [
  'changed',
  'booted',
  'ended',
  'sent',
  'lost',
  'touched',
  'unheard',
  'streamed',
  'arriving',
  'arrived',
  'ticking',
  'ticked',
  'fault',
] as const satisfies readonly (keyof Observer)[]

type ObserverWith<K extends keyof Observer> = Observer & Required<Pick<Observer, K>>

/**
 * Holds the observers of a simulation in one list per hook. A run can have millions of datagrams,
 * so each event visits only the observers that implement its hook.
 */
export class ObserverRegistry {
  readonly changed: ObserverWith<'changed'>[] = []
  readonly booted: ObserverWith<'booted'>[] = []
  readonly ended: ObserverWith<'ended'>[] = []
  readonly sent: ObserverWith<'sent'>[] = []
  readonly lost: ObserverWith<'lost'>[] = []
  readonly touched: ObserverWith<'touched'>[] = []
  readonly unheard: ObserverWith<'unheard'>[] = []
  readonly streamed: ObserverWith<'streamed'>[] = []
  readonly arriving: ObserverWith<'arriving'>[] = []
  readonly arrived: ObserverWith<'arrived'>[] = []
  readonly ticking: ObserverWith<'ticking'>[] = []
  readonly ticked: ObserverWith<'ticked'>[] = []
  readonly fault: ObserverWith<'fault'>[] = []

  add(observer: Observer): void {
    for (const hook of HOOKS) {
      if (observer[hook] !== undefined) (this[hook] as Observer[]).push(observer)
    }
  }
}
