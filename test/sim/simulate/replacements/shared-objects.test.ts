import { channel } from 'node:diagnostics_channel'
import dns from 'node:dns'
import http from 'node:http'
import t from 'tap'
import { simulate } from '../../../../sim/simulate/simulate.js'
import { running } from '../../exec/programs.js'

t.test('the patches of an entry file end with its simulation', async (t) => {
  const code = `const http = require('http')
    console.log(http.get.name, 'toJSON' in BigInt.prototype)
    http.get = function patched() {}
    http.globalAgent = new http.Agent({ maxSockets: 1 })
    http.Server.prototype.emit = require('dns').lookup = BigInt.prototype.toJSON = () => {}
    Object.mixin = RegExp.quote = Function.prototype.once = Buffer.prototype.toJSON = () => {}
    Error.stackTraceLimit = 3`
  const read = () => ({
    globalAgent: http.globalAgent,
    emit: http.Server.prototype.emit,
    lookup: dns.lookup,
    mixin: Object.mixin,
    quote: RegExp.quote,
    once: Function.prototype.once,
    toJSON: Buffer.prototype.toJSON,
    stackTraceLimit: Error.stackTraceLimit,
  })
  const before = read()
  for (const run of ['first', 'second']) {
    t.same(await running(t, { 'main.cjs': code }), ['get false'], `the ${run} run starts afresh`)
  }
  for (const [name, value] of Object.entries(read())) t.ok(value === before[name], name)
})

t.test('a stub or a polyfill that the test installs outlives the simulation', async (t) => {
  const { lookup } = dns
  t.teardown(() => Object.assign(dns, { lookup }))
  const original = Object.getOwnPropertyDescriptor(globalThis, 'WebSocket')
  t.teardown(() => Object.defineProperty(globalThis, 'WebSocket', original))
  const stub = () => {}
  await simulate({ nodes: 1 }, async () => {
    dns.lookup = globalThis.WebSocket = stub
  })
  t.equal(dns.lookup, stub)
  t.equal(globalThis.WebSocket, stub)
})

t.test('an entry file can fetch a data URL', async (t) => {
  const code = `for (const input of ['data:,hello', new Request('data:,hello')])
    fetch(input).then((reply) => reply.text()).then(console.log, console.log)`
  t.same(await running(t, { 'main.cjs': code }), ['hello', 'hello'])
})

t.test('the diagnostics subscriptions of an entry file end with its simulation', async (t) => {
  const code = `const channels = require('diagnostics_channel')
    channels.subscribe('orders', () => console.log('by name'))
    channels.channel('orders').subscribe(() => console.log('by channel'))
    channels.channel('orders').publish({})`
  const orders = channel('orders')
  t.same(await running(t, { 'main.cjs': code }), ['by name', 'by channel'])
  t.notOk(orders.hasSubscribers)
})
