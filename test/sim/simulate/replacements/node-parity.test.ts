import { AsyncResource } from 'node:async_hooks'
import crypto from 'node:crypto'
import promises from 'node:timers/promises'
import { promisify } from 'node:util'
import t from 'tap'
import { simulate } from '../../../../sim/index.js'

// Each case runs in Node.js and in the simulator. Its result depends on the order of timers, but not
// on their duration.

const wait = (ms) => promises.setTimeout(ms)
const simulated = (probe, seed = 1) => {
  return simulate({ nodes: 1, seed }, (world) => world.node(0).run(async () => probe()))
}
const codeOf = (call) => {
  try {
    call()
  } catch ({ code, name }) {
    return `${name} ${code}`
  }
}

/** Returns whether a timer fires before a later timer of 5 ms. */
async function fires(start) {
  let hasFired = false
  start(() => (hasFired = true))
  await wait(5)
  await promises.setImmediate()
  return hasFired
}

const CASES = {
  'invalid delays': async () => {
    const delays = [0, -1, NaN, undefined, null, 'soon', '2', 2 ** 31, Infinity]
    return Promise.all(delays.map((ms) => fires((fire) => setTimeout(fire, ms))))
  },
  'an overflow of other timers': async () => {
    const signal = AbortSignal.timeout(2 ** 31)
    return [await fires((fire) => void wait(2 ** 31).then(fire)), signal.aborted]
  },
  'invalid arguments of timers': () => {
    const calls = [setTimeout, setInterval, setImmediate].map((start) => () => start('code'))
    return [...calls, () => AbortSignal.timeout(1.5), () => AbortSignal.timeout(-1)].map(codeOf)
  },
  'clearing a timer by its number': () => {
    return Promise.all([Number, String].map((id) => fires((f) => clearTimeout(id(setTimeout(f))))))
  },
  'clearing with another function': async () => [
    await fires((fire) => clearInterval(setTimeout(fire))),
    await fires((fire) => clearTimeout(setImmediate(fire))),
    await fires((fire) => clearImmediate(setImmediate(fire))),
  ],
  'the receiver and the arguments of a callback': async () => {
    const calls = []
    const timer = setInterval(
      function (...args) {
        calls.push([this === timer, args])
        clearInterval(this)
      },
      1,
      'a',
    )
    await wait(5)
    await wait(5)
    clearInterval(timer)
    return calls
  },
  'refreshing a timer': async () => {
    let count = 0
    const timer = setTimeout(() => count++)
    for (const next of [() => timer.refresh(), () => timer.close().refresh(), () => {}]) {
      await wait(5)
      next()
    }
    return count
  },
  references: () => {
    const timer = setTimeout(() => {})
    return [timer.hasRef(), timer.unref().hasRef(), timer.ref().hasRef()]
  },
  'promisified timers': async () => [
    await promisify(setImmediate)('a'),
    await promisify(setTimeout)(1, 'b'),
    await promises.scheduler.yield(),
    await promises.scheduler.wait(1),
  ],
  'an interval iterator with a slow consumer': async () => {
    const control = new AbortController()
    const beats = promises.setInterval(1, 'beat', control)
    await beats.next()
    await wait(5)
    const missed = await Promise.race([beats.next(), promises.setImmediate('late')])
    control.abort()
    const error = await (async () => {
      for await (const _ of beats);
    })().catch(({ code }) => code)
    return [missed, error]
  },
  'the default date of a format': () => {
    const format = new Intl.DateTimeFormat('en', { year: 'numeric', month: 'long' })
    const parts = (date) => JSON.stringify(format.formatToParts(date))
    return [format.format() === format.format(new Date()), parts() === parts(new Date())]
  },
  'the origin of the monotonic clock': () => {
    return Math.abs(performance.timeOrigin + performance.now() - Date.now()) < 60_000
  },
  'the uptime': async () => {
    const [uptime, now] = [process.uptime(), performance.now()]
    await wait(20)
    const passed = performance.now() - now
    return 1_000 * (process.uptime() - uptime) >= passed - 0.001
  },
  'invalid arguments of random functions': () => {
    const calls = [
      () => crypto.randomBytes(-1),
      () => crypto.randomInt(5, 5),
      () => crypto.randomFillSync(Buffer.alloc(4), 2, 8),
      () => globalThis.crypto.getRandomValues(new Float32Array(1)),
    ]
    return calls.map(codeOf)
  },
  'filling a part of a DataView': () => {
    const words = new Uint32Array(4)
    crypto.randomFillSync(new DataView(words.buffer, 4), 4, 4)
    return [...words].map(Boolean)
  },
  'the range of random numbers': () => {
    const integers = Array.from({ length: 400 }, () => crypto.randomInt(-2, 2))
    const filled = crypto.randomFillSync(new Uint32Array(6), 2, 2)
    return [[...new Set(integers)].sort(), [...filled].map(Boolean)]
  },
}

const RANDOM = {
  randomBytes: () => crypto.randomBytes(8),
  'randomBytes with a callback': () => promisify(crypto.randomBytes)(8),
  randomInt: () => crypto.randomInt(1e12),
  'randomInt with a callback': () => promisify(crypto.randomInt)(5, 1e12),
  randomFill: () => promisify(crypto.randomFill)(Buffer.alloc(8)),
  randomFillSync: () => Buffer.from(crypto.randomFillSync(new ArrayBuffer(8))),
}

for (const [name, probe] of Object.entries(CASES)) {
  t.test(`the simulator agrees with Node.js on ${name}`, async (t) => {
    const warnings = t.capture(process, 'emitWarning')
    const outcome = async (result) => {
      const value = await result
      const overflows = warnings().filter(({ args }) => args[1] === 'TimeoutOverflowWarning')
      return { value, warnings: overflows.map(({ args }) => args) }
    }
    t.strictSame(await outcome(simulated(probe)), await outcome(probe()))
  })
}

for (const [name, draw] of Object.entries(RANDOM)) {
  t.test(`${name} depends on the seed, and does not change Math.random`, async (t) => {
    t.same(await simulated(draw), await simulated(draw))
    t.notSame(await simulated(draw), await simulated(draw, 2))
    const after = async () => (await draw(), Math.random())
    t.equal(await simulated(after), await simulated(() => Math.random()))
  })
}

t.test('world.sleep does not overflow, and the uptime starts with each process', async (t) => {
  await simulate({ nodes: 1, seed: 1, limitMs: 2 ** 32, checks: false }, async (world) => {
    const uptime = () => world.node(0).run(() => process.uptime())
    await world.sleep(5_000)
    t.equal(uptime(), 5)
    world.start(0)
    t.equal(uptime(), 0)
    await world.sleep(2 ** 31)
    t.ok(world.now > 2 ** 31)
  })
})

t.test('code outside a running simulation keeps the real origin of its clock', async (t) => {
  const real = performance.timeOrigin
  t.equal(await simulated(AsyncResource.bind(() => performance.timeOrigin)), real)
  t.not(await simulated(() => performance.timeOrigin), real)
})
