import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { AcknowledgementGate } from '../../lib/objects/acknowledgement-gate.js'

function gated() {
  const [sent, timers, loss] = [[] as string[], [] as (() => void)[], new AbortController()]
  const owner = { mayAct: false }
  const socket = new Duplex({
    read() {},
    write: (chunk, _encoding, done) => (sent.push(`${chunk}`), done()),
    final: (done) => (sent.push('FIN'), done()),
  })
  const clock = { after: (_ms: number, callback: () => void) => timers.push(callback) }
  new AcknowledgementGate(socket, {
    clock,
    check: () => owner.mayAct,
    signal: loss.signal,
  }).install()
  const poll = () => (timers.splice(0).forEach((callback) => callback()), nextTurn())
  return { socket, sent, timers, loss, owner, poll }
}

t.test('output waits for the confirmation, and keeps its order', async (t) => {
  const { socket, sent, owner, poll } = gated()
  t.equal(socket.write('a'), false)
  await poll()
  owner.mayAct = true
  socket.end('b')
  t.same(sent, [])
  await poll()
  t.same(sent, ['a', 'b', 'FIN'])
})

t.test('a writer that waits for drain continues after the confirmation', async (t) => {
  const { socket, sent, owner, poll } = gated()
  socket.write('a')
  socket.once('drain', () => t.equal(socket.write('b'), true))
  owner.mayAct = true
  await poll()
  t.same(sent, ['a', 'b'])
})

t.test('a loss discards all output and ends the socket, even if the slot returns', async (t) => {
  const { socket, sent, loss, owner, poll } = gated()
  const results: unknown[] = []
  socket.write('a', (error) => results.push(error))
  loss.abort()
  await poll()
  owner.mayAct = true
  socket.write('b', (error) => results.push(error))
  await poll()
  t.same([sent, results], [['FIN'], [undefined, undefined]])
})

t.test('a destroyed socket stops waiting', async (t) => {
  const { socket, sent, timers, poll } = gated()
  socket.write('a')
  socket.destroy()
  await poll()
  t.same([sent, timers], [[], []])
})
