import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import t, { type Test } from 'tap'
import { run } from '../../lib/cli/dispatch.js'
import type { Endpoint } from '../../lib/membership/core/index.js'
import { joinCluster, newKey, type Cluster, type ClusterOptions } from '../../lib/index.js'
import type { Runtime } from '../../lib/runtime/index.js'
import { bindUdp, type Transport } from '../../lib/network/transport/index.js'
import { FakeTerminal } from './terminal.js'
import { componentsOf } from '../support/components.js'
import { freePort } from '../support/free-port.js'
import { onWindows } from '../support/systems.js'
import { until } from '../support/until.js'

// Runs `gyre doctor` and `gyre top` against healthy and misconfigured members.

async function examine(...args: string[]): Promise<string> {
  const terminal = new FakeTerminal()
  const code = await run(['doctor', ...args], terminal)
  return [code, ...terminal.lines, ...terminal.errors].join('\n')
}

async function join(t: Test, options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await joinCluster({ id: 'm1', ...options })
  t.teardown(() => cluster.close())
  return cluster
}

/** Returns a transport factory that drops incoming datagrams longer than `most` bytes. */
function narrow(most: number): (bind: Endpoint) => Promise<Transport> {
  return async (bind) => {
    const bound = await bindUdp(bind)
    const start = bound.start.bind(bound)
    bound.start = (receiver) => {
      const datagram = (from: Endpoint, bytes: Uint8Array): void => {
        if (bytes.length <= most) receiver.datagram(from, bytes)
      }
      start({ datagram, stream: (stream) => receiver.stream(stream) })
    }
    return bound
  }
}

t.test('gyre doctor lists the checks that pass, and suggests a fix for each failure', async (t) => {
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-doctor-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const file = (name: string, text: string): string => {
    writeFileSync(pathTo(folder, name), text, { mode: 0o600 })
    return pathTo(folder, name)
  }
  const key = newKey()
  const [keys, others] = [file('keys', key), file('others', newKey())]
  const seed = (await join(t, { keys: key })).self.endpoint
  const healthy = await examine('--seed', seed, '--key-file', keys, '--bind', '127.0.0.1:0')
  t.match(
    healthy,
    /^0\nok +.*keys is not world-readable\nok +127.0.0.1:0 is available for UDP and TCP/,
  )
  t.match(healthy, /is member "m1" \(live members: 1\)\nok +.* responds over UDP in [0-9.]+ ms$/)
  chmodSync(keys, 0o644)
  t.match(await examine('--seed', seed, '--key-file', keys), /^1\nFAIL .* is world-readable.*644\)/)
  const there = await onWindows(() => examine('--seed', seed, '--key-file', keys))
  t.match(there, /^0\nok/, 'file modes are not checked on Windows')
  // This IPv4-mapped address refers to the local host, but is not recognised as a loopback address.
  const silent = (): Promise<string> => examine('--seed', '[::ffff:127.0.0.1]:1')
  t.match(
    await onWindows(silent, 'darwin'),
    /allow TCP traffic on its port; on macOS, also allow .* Local Network$/m,
  )
  t.match(await silent(), /allow TCP traffic on its port$/m)
  const odd = await join(t, { cluster: '\u001b[2Jx;touch /tmp/y' })
  t.match(
    await examine('--seed', odd.self.endpoint),
    /different cluster named "\\u001b\[2Jx;touch .*\n +to join that cluster, pass --cluster '\\u001b\[2Jx;touch \/tmp\/y'$/m,
    'a remote cluster name is escaped for the terminal and the shell',
  )
  t.match(
    await examine('--seed', seed, '--key-file', others),
    /FAIL.*no matching encryption key or .* different cluster name\n.*--cluster \(currently "gyre"\)/,
  )
  t.match(await examine('--seed', seed, '--bind', seed), /ok +.* is in use, which is expected/)
  t.match(await examine('--bind', '192.0.2.1:80'), /FAIL +cannot bind.*\n +choose one of this/)
  t.match(
    await examine(),
    /^1\nFAIL +could not find the address of any other member\n +specify a seed with --seed$/,
  )
  t.match(await examine('--seed', '127.0.0.1:1'), /FAIL.*is not responding over TCP/)
  t.match(await examine('--seed', 'nowhere.invalid:1'), /FAIL +seed nowhere.invalid:1: E/)
})

t.test(
  'gyre doctor detects a small MTU, blocked UDP, a different cluster and clock skew',
  async (t) => {
    const narrowed = await join(t, { transport: narrow(1_000) })
    t.match(
      await examine('--seed', narrowed.self.endpoint),
      /datagrams of 1400 bytes do not reach .*\n +lower the protocol.mtuBytes/,
    )
    const closed = await join(t, { transport: narrow(0) })
    t.match(
      await examine('--seed', closed.self.endpoint),
      /is not responding over UDP\n +allow UDP traffic/,
    )
    const other = await join(t, { cluster: 'shop' })
    t.match(
      await examine('--seed', other.self.endpoint),
      /different cluster named "shop"\n +to join that cluster, pass --cluster/,
    )
    const inside = componentsOf(other) as unknown as { inbound: { deps: { runtime: Runtime } } }
    const { runtime } = inside.inbound.deps
    const { wallMs } = runtime
    Object.assign(runtime, { wallMs: () => wallMs() + 120_000 })
    const late = await examine('--seed', other.self.endpoint, '--cluster', 'shop')
    t.match(late, /^1\n[^]*the clocks of "m1" and this host differ by 120 s/)
  },
)

t.test('gyre doctor checks that other members can reach this host', async (t) => {
  const seed = await join(t)
  const seeds = [seed.self.endpoint]
  const two = await join(t, { id: 'm2', seeds })
  const { networkFaults, reachability } = componentsOf(two)
  await until(() => reachability.reached !== undefined)
  const at = two.self.endpoint
  t.match(
    await examine('--seed', seeds[0]),
    new RegExp(`^0\n[^]*ok +other members can reach m2 at ${at}`),
  )
  const sentence = 'other members can reach this member over TCP only: open its port'
  const diagnosed = [{ code: 'NO_DATAGRAMS', member: 'm2', sentence }]
  // `dueAt` postpones the next diagnosis, which would overwrite the injected fault.
  Object.assign(networkFaults, { diagnosed, dueAt: 1e15 })
  t.match(
    await examine('--seed', seeds[0]),
    /^1\n[^]*FAIL +m2: other members can reach this member over TCP only: open its port/,
  )
  const { inbound } = componentsOf(seed)
  const answer = inbound.statusAsJson.bind(inbound)
  let asked = 0
  inbound.statusAsJson = async () => (asked++ === 0 ? answer() : Buffer.from(''))
  t.notMatch(await examine('--seed', seeds[0]), 'reach m1')

  // This member advertises a remote address, so the doctor finds no member on the local host and
  // has to test the port itself.
  let isOpen = true
  const transport = async (bind: Endpoint): Promise<Transport> => {
    const bound = await bindUdp(bind)
    const [connect, send] = [bound.connect.bind(bound), bound.send.bind(bound)]
    bound.connect = (...to) => (isOpen ? connect(...to) : Promise.reject(new Error('closed')))
    bound.send = (...sent) => void (isOpen && send(...sent))
    return bound
  }
  const far = await join(t, {
    id: 'far',
    advertise: '192.0.2.1:1',
    transport,
    unencrypted: 'allow',
  })
  const own = componentsOf(far).driver.transport.endpoint
  const port = await freePort()
  const args = ['--seed', own, '--bind', `127.0.0.1:${port}`]
  const open = await examine(...args)
  for (const kind of ['UDP', 'TCP']) {
    t.match(open, `ok     far can reach port ${port} of this host over ${kind}`)
  }
  isOpen = false
  const closed = await examine(...args)
  for (const kind of ['UDP', 'TCP']) {
    t.match(closed, `FAIL   far cannot reach port ${port} of this host over ${kind}`)
  }
  componentsOf(far).relayServer.serve = () => Promise.resolve(false)
  t.notMatch(
    await examine(...args),
    'this host',
    'the check is skipped for a member that does not report its time',
  )
  t.notMatch(await examine('--seed', own), 'this host')
  t.notMatch(await examine('--seed', own, '--bind', '127.0.0.1:0'), 'this host')
})

t.test('gyre top refreshes until it is interrupted', async (t) => {
  const key = newKey()
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-top-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  writeFileSync(pathTo(folder, 'key'), key)
  const { endpoint } = (await join(t, { keys: key })).self
  for (const columns of [0, 30]) {
    const terminal = new FakeTerminal(columns)
    const known = ['--key-file', pathTo(folder, 'key'), '--cluster', 'gyre']
    const ended = run(['top', '--member', endpoint, ...known], terminal)
    await until(() => terminal.lines.length > 4 || terminal.screens.length > 1)
    terminal.interrupt()
    t.equal(await ended, 0)
    const lines = columns > 0 ? terminal.screens[0] : terminal.lines
    t.match(lines[0], /^gyre, as seen by m1/)
    t.ok(lines.every((line) => columns === 0 || line.length <= columns))
  }
  const terminal = new FakeTerminal()
  const ended = run(['top', '--member', '127.0.0.1:1'], terminal)
  await until(() => terminal.lines.length > 0)
  terminal.interrupt()
  await ended
  t.match(terminal.lines[0], /cannot connect to 127.0.0.1:1/)
})

t.test(
  'gyre top responds to key presses, and keeps the last view when the member stops',
  async (t) => {
    const one = await join(t, {})
    const other = await join(t, { id: 'm2', seeds: [one.self.endpoint] })
    await until(() => one.members.length === 2)
    const terminal = new FakeTerminal(80, 8)
    const ended = run(['top', '--member', one.self.endpoint], terminal)
    const shown = (): string => terminal.screens.at(-1)?.join('\n') ?? ''
    terminal.press?.('x')
    t.equal(shown(), 'waiting for the member …')
    await until(() => shown().includes('no problems'))
    for (const [key, text] of [
      ['?', /^gyre top/],
      ['x', /^gyre, as/],
      ['j', /^gyre, as/],
    ] as const) {
      terminal.press?.(key)
      t.match(shown(), text)
    }
    await one.close()
    const silence = new RegExp(
      `no response from ${one.id} .*from\\s+${other.id}\\s+instead,\\s+run:\\s+gyre top --member`,
    )
    await until(() => silence.test(shown().replaceAll('\n', '')))
    t.match(shown(), /member +state/)
    terminal.press?.('q')
    t.equal(await ended, 0)
    t.equal(terminal.press, undefined)
  },
)
