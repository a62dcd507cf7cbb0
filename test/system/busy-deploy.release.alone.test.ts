import t from 'tap'
import { checkRollingRestart } from './busy-deploy/rolling-restart.js'

const SERVICES = {
  // Each leave overlaps the handoffs to the previous member's successor.
  'handlers of 20 s and slowestMs': {
    handlerMs: 20_000,
    minMs: 5_000,
    settings: { slowestMs: 20_000 },
    gapMs: 10_000,
    graceMs: 50_000,
  },
  'handlers of 2 s': { handlerMs: 2_000 },
  'HTTP handlers of 8 s': { handlerMs: 8_000 },
  'HTTP/2 handlers of 8 s': { handlerMs: 8_000, layer: 'http2' },
  'routes of 8 s': { handlerMs: 8_000, layer: 'route', settings: { callMs: 20_000 } },
  'handlers of 8 s and explicit limits': {
    handlerMs: 8_000,
    settings: { timeoutMs: 20_000, drainMs: 20_000, leaveMs: 45_000 },
    graceMs: 600_000,
  },
}

t.setTimeout(1_200_000)
// Each service needs up to half of a core, and members that are starved of CPU time fail requests.
t.jobs = 2
for (const [name, service] of Object.entries(SERVICES)) {
  const title = `a rolling restart with ${name} fails no request and loses no state`
  t.test(title, { timeout: 600_000 }, (t) => checkRollingRestart(t, service))
}
