import { execFileSync } from 'node:child_process'
import t from 'tap'
import '../../support/children.js'

t.test('receive and tick do not allocate over a million calls', async (t) => {
  const env = { PATH: process.env.PATH }
  const args = [
    '--single-threaded',
    '--import=./test/typescript.mjs',
    'test/membership/core/allocation-probe.js',
  ]
  const printed = execFileSync(process.execPath, args, { encoding: 'utf8', env })
  const { receive, tick } = JSON.parse(printed) as { receive: number; tick: number }
  t.ok(receive < 1, `${receive} bytes per datagram`)
  // One object per call would take at least 16 bytes. Node.js allocates one closure's scope
  // per minute, which amounts to 1 byte per tick.
  t.ok(tick < 2, `${tick} bytes per tick, including the ping and the ack of its probe`)
})
