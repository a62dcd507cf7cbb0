import t from 'tap'
import { simulatedLogger } from '../../../../sim/simulate/processes/simulated-logger.js'

/** Logs one warning without an event, and returns what the output has received. */
function warnFrom(instance) {
  const received = []
  const output = {
    countWarning: (kind) => received.push(kind),
    add: ({ text }) => received.push(text),
  }
  simulatedLogger(instance, output, undefined).warn({}, 'careful')
  return received
}

t.test('a warning without an event is counted and printed', async (t) => {
  t.same(warnFrom({ alive: true }), ['GyreWarning', 'GyreWarning: careful'])
})

t.test('a process that has exited logs nothing', async (t) => {
  t.same(warnFrom({ alive: false }), [])
})
