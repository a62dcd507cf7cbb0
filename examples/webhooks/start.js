// A service that delivers the events of each tenant to its endpoints, in order. This command starts three
// processes on consecutive ports, and a receiver that prints what it gets:
//
//     node examples/webhooks/start.js --port 8081
//
// Register an endpoint. Then publish an event twice, one that the receiver delays with Retry-After, and
// one that it rejects:
//
//     curl -X PUT localhost:8081/acme/endpoints/shop -d /shop
//     curl localhost:8081/acme/events -H "Idempotency-Key: a" -d "{}"
//     curl localhost:8082/acme/events -H "Idempotency-Key: a" -d "{}"
//     curl localhost:8083/acme/events -H "Idempotency-Key: b" -d 429
//     curl localhost:8081/acme/events -H "Idempotency-Key: c" -d 410
//     curl localhost:8081/acme/endpoints/shop
//
// List the rejected events, replay one, and order a daily digest at 07:00 in the tenant's time zone:
//
//     curl localhost:8081/acme/endpoints/shop/failures
//     curl -X POST localhost:8081/acme/endpoints/shop/failures/POSITION
//     curl -X PUT localhost:8081/acme/digest -d Europe/Berlin
//
// Run `kill PID` or `kill -9 PID` on one of the processes, and this program starts it again. Before you stop
// the next process, wait until /ready succeeds. A crash, a stop, a partition or a lost response can repeat an
// attempt, which a receiver recognises by the header `webhook-id`.
//
// The events are kept in memory unless you pass `--database postgres://localhost/test`. To deliver to a
// server of your own, pass `--receiver URL`. `--digest "*/10 * * * * *"` sends a digest every ten seconds.
import { parseArgs } from 'node:util'
import { supervise } from '../supervisor.js'
import { startReceiver } from './receiver.js'

const options = {
  port: { type: 'string', default: '8081' },
  database: { type: 'string' },
  digest: { type: 'string' },
  receiver: { type: 'string' },
}
const { port, receiver = await startReceiver(), ...others } = parseArgs({ options }).values

for (const n of [1, 2, 3]) {
  const member = { id: `server-${n}`, seed: `local:webhooks-${port}`, port: Number(port) + n - 1 }
  const flags = Object.entries({ ...member, receiver, ...others }).flatMap(([name, value]) => [
    `--${name}`,
    value,
  ])
  supervise(new URL('server.js', import.meta.url), flags)
}
console.log(JSON.stringify({ service: `http://127.0.0.1:${port}/`, receiver }))
