import { AsyncResource } from 'node:async_hooks'
import { execFileSync } from 'node:child_process'
import { constants, fstatSync, openSync, readFileSync } from 'node:fs'
import t from 'tap'
import { entryOf, running } from '../../exec/programs.js'

const realSetTimeout = setTimeout
/** The interval would let virtual time run ahead of any work that is not awaited. */
const HEAD = `const fs = require('fs'), zlib = require('zlib'), crypto = require('crypto')
  const { promisify } = require('util'), { text } = require('stream/consumers')
  const file = __filename + '.data', ticks = setInterval(() => {}, 500);`

const programOf = (t, code) =>
  entryOf(t, { 'main.cjs': `${HEAD} (async () => { ${code} })()`, 'a/b/c': 'x'.repeat(600_000) })

function captureWarnings(t) {
  const calls = t.capture(process, 'emitWarning')
  return () => calls().map(({ args: [message] }) => message)
}

const JOBS = {
  readFile: `promisify(fs.readFile)(__dirname + '/a/b/c').then((all) => all.length)`,
  'promises.readFile': `fs.promises.readFile(__dirname + '/a/b/c').then((all) => all.length)`,
  'a missing file': `fs.promises.stat(file).catch((error) => error.code)`,
  stat: `promisify(fs.stat)(n % 2 ? __dirname : __filename).then((one) => one.isFile())`,
  'a file stream': `text(fs.createReadStream(__filename)).then((all) => all.length)`,
  opendir: `fs.promises.opendir(__dirname + '/a').then(async (all) => { for await (const one of all) return one.name })`,
  cp: `fs.promises.cp(__dirname + '/a', file + n, { recursive: true }).then(() => fs.promises.rm(file + n, { recursive: true }))`,
  gzip: `promisify(zlib.gzip)('x'.repeat(1e5)).then(promisify(zlib.gunzip)).then((all) => all.length)`,
  Brotli: `promisify(zlib.brotliCompress)('text').then((all) => all.toString('hex'))`,
  'invalid compressed data': `promisify(zlib.gunzip)('text').catch((error) => error.code)`,
  'a destroyed zlib stream': `new Promise((resolve) => { const one = zlib.createGzip(); one.write('a', () => resolve(1)); one.destroy() })`,
  pbkdf2: `promisify(crypto.pbkdf2)('secret', 'salt', 100, 8, 'sha256').then((key) => key.toString('hex'))`,
  generateKeyPair: `promisify(crypto.generateKeyPair)('ed25519').then((pair) => pair.publicKey.type)`,
  'Web Crypto': `crypto.subtle.digest('SHA-256', Buffer.alloc(1e5)).then((hash) => new Uint8Array(hash)[0])`,
}

for (const [name, job] of Object.entries(JOBS)) {
  t.test(`${name} has its real result, in an order that the seed determines`, async (t) => {
    const warnings = captureWarnings(t)
    const entry = programOf(
      t,
      `const order = [], storage = new (require('async_hooks').AsyncLocalStorage)()
      const run = (n) => storage.run(n, () => ${job}.finally(() => order.push(storage.getStore())))
      console.log(String(await Promise.all([0, 1, 2, 3, 4, 5].map(run))))
      console.log(String(order), performance.now() < 100)
      clearInterval(ticks)`,
    )
    const [real] = execFileSync(process.execPath, [entry], { encoding: 'utf8', env: {} }).split(
      '\n',
    )
    const first = await running(t, entry)
    t.equal(first[0], real)
    t.match(first[1], /^[\d,]{11} true$/)
    t.same(await running(t, entry), first)
    t.notSame(await running(t, entry, undefined, { seed: 2 }), first)
    t.same(warnings(), [])
  })
}

t.test('file work waits during a pause, and stops after a kill', async (t) => {
  for (const append of ['fs.promises.appendFile', 'promisify(fs.appendFile)']) {
    const entry = programOf(
      t,
      `await promisify(setTimeout)(990); for (;;) await ${append}(file, 'x')`,
    )
    const size = () => readFileSync(`${entry}.data`).length
    await running(t, entry, async (world) => {
      const growthIn = async (ms, before = size()) => (await world.sleep(ms), size() - before)
      world.pause('stall', 0, 1_000)
      t.equal(await growthIn(999), 0)
      t.ok((await growthIn(10)) > 0)
      world.kill(0)
      t.equal(await growthIn(1_000), 0)
    })
  }
})

t.test('an exit completes a requested write without its callback, unlike a kill', async (t) => {
  const ends = { 'process.exit()': 'last', 'process.kill(process.pid, 9)': '' }
  for (const [end, expected] of Object.entries(ends)) {
    const entry = programOf(
      t,
      `const descriptor = await promisify(fs.open)(file, 'a')
      process.on('SIGTERM', () => {
        fs.write(descriptor, 'last', () => fs.writeSync(descriptor, ' callback'))
        ${end}
      })`,
    )
    await running(t, entry, async (world) => {
      await world.stop(0)
      t.equal(readFileSync(`${entry}.data`, 'utf8'), expected)
    })
  }
})

t.test('a process exits once its last job has finished', (t) => {
  const code = `clearInterval(ticks); for (let n = 0; n < 100; n++) await fs.promises.stat('.')
    console.log('done')`
  return running(t, programOf(t, code), (world) => {
    t.same([world.node(0).output, world.node(0).up], [['done'], false])
  })
})

t.test('an error in the callback of a job fails the test', async (t) => {
  const entry = programOf(t, `fs.stat('.', () => { throw new Error('broken') })`)
  await t.rejects(running(t, entry), /broken/)
})

t.test('the files that a process has left open are closed after the run', async (t) => {
  const code = `console.log((await fs.promises.open(__filename)).fd)
    console.log(await promisify(fs.open)(__filename))
    await fs.promises.opendir(__dirname)`
  const descriptors = await running(t, programOf(t, code))
  t.equal(descriptors.length, 2)
  for (const one of descriptors) t.throws(() => fstatSync(Number(one)), { code: 'EBADF' })
})

t.test(
  'the read of a pipe causes a warning, and holds neither the clock nor a thread',
  { skip: process.platform === 'win32' && 'Windows has no mkfifo' },
  async (t) => {
    const warnings = captureWarnings(t)
    const code = `fs.readFile(file, console.log); console.log((await fs.promises.stat(file)).isFIFO())`
    const entry = programOf(t, code)
    execFileSync('mkfifo', [`${entry}.data`])
    const openForWriting = () =>
      openSync(`${entry}.data`, constants.O_WRONLY | constants.O_NONBLOCK)
    // The pool has four threads.
    for (let run = 0; run < 6; run++) {
      t.same(await running(t, entry), ['true'])
      t.match(warnings(), [/^node-0 started asynchronous work/])
      // A release that outlived its run would also end the read of the next run.
      t.throws(openForWriting, { code: 'ENXIO' }, 'the run has released its reader')
    }
  },
)

t.test('without the private binding, file work is real and causes a warning', async (t) => {
  const warnings = captureWarnings(t)
  for (const binding of [() => ({}), undefined]) {
    const { restore } = t.intercept(process, 'binding', { value: binding })
    await running(t, programOf(t, `fs.stat('.', () => {})`))
    restore()
    t.match(warnings(), [/^node-0 started asynchronous work/])
  }
})

t.test('virtual time waits for WebAssembly and for a Blob', async (t) => {
  const code = `await WebAssembly.compile(Buffer.from('0061736d01000000', 'hex'))
    await text(new Blob(['a', new Blob(['b']), 'c']).stream())
    console.log(performance.now())`
  t.same(await running(t, programOf(t, code)), ['0'])
})

t.test('an HTTP/2 request does not wait for unrelated events', async (t) => {
  const code = `const http2 = require('http2')
    http2.createServer((_, response) => response.end('ok')).listen(80)
    const session = http2.connect('http://localhost:80')
    for (let n = 0; n < 10; n++) await text(session.request())
    console.log(performance.now() < 50)`
  t.same(await running(t, programOf(t, code)), ['true'])
})

t.test('a loop of immediates lets timers fire', async (t) => {
  const code = `let turns = 0
    for (; performance.now() < 3 && turns < 1000; turns++) await new Promise(setImmediate)
    console.log(turns)`
  t.same(await running(t, programOf(t, code)), ['300'])
})

/** Like an addon, `startJob` creates an async resource that is a plain object. */
function provideAddon(t) {
  const outside = new AsyncResource('test')
  const value = (type, ms, callback?) =>
    new Promise((resolve) => {
      const job = Reflect.construct(AsyncResource, [type], Object)
      // Node.js calls an addon's callback without the async context.
      for (const key of Object.getOwnPropertySymbols(job)) {
        if (key.description === 'kResourceStore') delete job[key]
        // Unlike native code, `runInAsyncScope` sets the frame after the hooks have run.
        const get = () => new AsyncResource('test')[key]
        if (key.description === 'context_frame') Object.defineProperty(job, key, { get })
      }
      const finish = () => outside.runInAsyncScope.call(job, callback ?? resolve)
      if (ms !== undefined) outside.runInAsyncScope(() => realSetTimeout(finish, ms))
    })
  t.intercept(globalThis, 'startJob', { value })
}

t.test('the jobs of an addon are awaited, and cause a warning only if they overlap', async (t) => {
  provideAddon(t)
  const warnings = captureWarnings(t)
  const last = `await startJob('hash', 30); console.log(performance.now())`
  t.same(await running(t, programOf(t, `await startJob('hash', 30); ${last}`)), ['0'])
  t.same(warnings(), [])
  t.same(await running(t, programOf(t, `startJob('hash', 30); ${last}`)), ['0'])
  t.match(warnings(), [/finish in any order/])
})

t.test('the callback of an addon runs in its process', async (t) => {
  provideAddon(t)
  const code = `startJob('salt', 5, () => startJob('hash', 30, () => console.log(performance.now())))`
  t.same(await running(t, programOf(t, code)), ['0'])
})

t.test('an addon that never calls back causes a warning in every run', async (t) => {
  provideAddon(t)
  const warnings = captureWarnings(t)
  const entry = programOf(t, `startJob('listener'); setTimeout(console.log, 10, 'alive')`)
  for (let run = 0; run < 2; run++) {
    t.same(await running(t, entry), ['alive'])
    t.match(warnings(), [/^node-0 started asynchronous work/])
  }
})
