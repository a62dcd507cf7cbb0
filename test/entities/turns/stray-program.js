// One process of stray-program.real.test.ts. It causes an error, and prints what happens afterwards.
//
//     node stray-program.js PLACE KIND HANDLER
import { setTimeout as sleep } from 'node:timers/promises'

const [place, kind, handler] = process.argv.slice(2)

function escape(message, how = kind) {
  const fail = () => {
    throw new Error(message)
  }
  if (how === 'rejection') void sleep(1).then(fail)
  else setTimeout(fail, 1)
}

const print = (error) => error.message === 'stray' && console.log(`${handler}: ${error.message}`)
const HANDLERS = {
  none() {},
  unhandledRejection: () => process.on('unhandledRejection', print),
  uncaughtException: () => process.on('uncaughtException', print),
  uncaughtExceptionMonitor: () => process.on('uncaughtExceptionMonitor', print),
  removed: () => process.on('unhandledRejection', print).off('unhandledRejection', print),
  capture: () => process.setUncaughtExceptionCaptureCallback(print),
}

async function useGyre() {
  const { joinCluster } = await import('gyre')
  const { Entity, entities, memoryStore } = await import('gyre/entities')
  let escaped
  class Leaky extends Entity {
    state = { count: 0 }
    async during(...args) {
      this.state.count++
      escape(...args)
      await sleep(200)
    }
    after() {
      escaped = sleep(50).then(() => escape('stray'))
    }
    read() {
      return this.state.count
    }
  }
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  cluster.on(
    'fault',
    ({ message }) => message.includes(': stray;') && console.log(`fault: ${message}`),
  )
  const containErrors = { uncontained: false, explicit: true }[place]
  const leaky = entities(cluster, 'leaks', Leaky, { store: memoryStore(), containErrors }).get(
    'key',
  )
  HANDLERS[handler]()
  if (place === 'after') await leaky.after()
  else if (place === 'beside') escape('stray')
  else if (place === 'outside') {
    // An error that has been contained must leave nothing behind that would hide the next one.
    await leaky.during('earlier', 'exception').catch(() => {})
    escape('stray')
  } else await leaky.during('stray').catch(() => {})
  await escaped
  await sleep(300)
  if (['during', 'explicit'].includes(place)) console.log(`count: ${await leaky.read()}`)
  await cluster.close()
}

if (place === 'without gyre') {
  HANDLERS[handler]()
  escape('stray')
  await sleep(100)
} else await useGyre()
console.log('survived')
