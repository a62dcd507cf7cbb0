import t from 'tap'
import { simulate } from '../../../../sim/simulate/simulate.js'
import { running } from '../../exec/programs.js'

// Each call has arguments with which the real function would fail or change nothing of importance.
for (const [code, refusal] of [
  [`process.execve('/no/such/program', 1)`, /replace its process .*; pass the other program/],
  ['process.setuid(process.getuid())', /change its user or group .*; disable that call/],
  ['process.setgroups(1)', /change its user or group/],
  ['process.umask(process.umask() ^ 1)', /change the umask .*; set the same umask/],
  [`new (require('net').BoundSocket)({ host: '127.0.0.1' })`, /BoundSocket .*; pass the port/],
]) {
  t.test(`${code} is refused with a remedy`, (t) =>
    t.rejects(running(t, { 'main.cjs': code }), refusal),
  )
}

t.test('an entry file may set the umask that it already has', async (t) => {
  const code = `const mask = process.umask(); console.log(process.umask(mask.toString(8)) === mask)`
  t.same(await running(t, { 'main.cjs': code }), ['true'])
})

t.test('a capture callback receives only the errors of its own process', async (t) => {
  const code = `
    const fail = (ms, message) => setTimeout(() => { throw new Error(message) }, ms)
    process.on('uncaughtException', ({ message }) => console.log('listener', message))
    process.addUncaughtExceptionCaptureCallback(({ message }) => message === 'handled')
    fail(1, 'handled')
    fail(2, 'declined')
    setTimeout(() => {
      process.setUncaughtExceptionCaptureCallback(({ message }) => console.log('callback', message))
      console.log(process.hasUncaughtExceptionCaptureCallback())
      try { process.setUncaughtExceptionCaptureCallback(String) } catch ({ code }) { console.log(code) }
    }, 3)
    fail(4, 'captured')`
  const hadCallback = process.hasUncaughtExceptionCaptureCallback()
  t.same(await running(t, { 'main.cjs': code }, undefined, { nodes: 2 }), [
    'listener declined',
    'true',
    'ERR_UNCAUGHT_EXCEPTION_CAPTURE_ALREADY_SET',
    'callback captured',
  ])
  t.equal(process.hasUncaughtExceptionCaptureCallback(), hadCallback)
})

t.test('a function that runs as a process cannot capture the errors of the test', async (t) => {
  const program = () => process.addUncaughtExceptionCaptureCallback(() => false)
  await t.rejects(
    simulate({ nodes: 1, program }, (world) => world.sleep(1)),
    /capture uncaught exceptions .*; run that code with node.exec/,
  )
})

t.test('a finaliser runs when its own process exits', async (t) => {
  const code = `const { register, registerBeforeExit, unregister } = process.finalization
    const [kept, removed] = [{ name: 'kept' }, { name: 'removed' }]
    for (const one of [kept, removed]) register(one, ({ name }, event) => console.log(name, event))
    registerBeforeExit(kept, ({ name }, event) => console.log(name, event))
    unregister(removed)`
  t.same(await running(t, { 'main.cjs': code }), ['kept beforeExit', 'kept exit'])
})
