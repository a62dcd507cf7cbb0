import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { run } from '../../lib/cli/dispatch.js'
import { FakeTerminal } from '../cli/terminal.js'
import '../support/children.js'
import { freePort } from '../support/free-port.js'
import { join as joinMember } from '../support/real-cluster.js'
import { until } from '../support/until.js'

// Tests the Wireshark dissector, deploy/gyre.lua, on packets from real members and on packets
// exported by the simulator.

const hasTshark = spawnSync('tshark', ['--version']).status === 0
const isRoot = process.getuid?.() === 0

/** Returns tshark's summary and details for the packets in a capture file. */
function shown(file: string, ports: readonly number[]): string {
  const path = `uat:protobuf_search_paths:"${process.cwd()}/proto","TRUE"`
  const decode = ports.flatMap((port) => [`udp.port==${port},gyre`, `tcp.port==${port},gyre`])
  const flags = [
    '-X',
    'lua_script:deploy/gyre.lua',
    '-o',
    path,
    ...decode.flatMap((one) => ['-d', one]),
  ]
  const { stdout, stderr } = spawnSync('tshark', [...flags, '-r', file, '-c', '1500', '-V', '-P'], {
    encoding: 'utf8',
    maxBuffer: 1e9,
  })
  return stdout + stderr
}

t.test(
  'the dissector decodes packets exported by the simulator',
  { skip: hasTshark ? false : 'needs tshark' },
  async (t) => {
    const file = join(t.testdir(), 'run.pcap')
    t.equal(await run(['sim', 'run', 'crash', '--pcap', file], new FakeTerminal()), 0)
    const text = shown(file, [])
    t.match(text, /gyre \d+ ping\n/)
    t.match(text, /gyre \d+ ack, news\n|gyre \d+ ping, news\n/)
    t.match(text, /Message: gyre\.Update/)
    t.notMatch(text, /Lua Error/)
  },
)

t.test(
  'the dissector decodes packets captured from real members',
  { skip: hasTshark && isRoot ? false : 'needs tshark, as root' },
  async (t) => {
    const file = join(t.testdir(), 'real.pcap')
    const ports = [await freePort(), await freePort()]
    const [first, second] = ports.map((port) => `127.0.0.1:${port}`)
    // The filter excludes the traffic of other tests. tshark prints the payload of each packet that it
    // has written to the file.
    const filter = `host 127.0.0.1 and (port ${ports[0]} or port ${ports[1]})`
    const print = ['-P', '-l', '-T', 'fields', '-e', 'udp.payload', '-e', 'tcp.payload']
    const capture = spawn('tshark', ['-i', 'lo', '-f', filter, '-w', file, ...print], {
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    t.teardown(() => capture.kill())
    let payloads = ''
    capture.stdout.on('data', (text) => (payloads += text))
    // tshark starts capturing some time after it reports that it has started.
    await until(async () => {
      await once(connect(ports[0], '127.0.0.1'), 'error')
      await sleep(100)
      return payloads !== ''
    })
    const one = await joinMember(t, { bind: first, unencrypted: 'allow' })
    const other = await joinMember(t, { bind: second, seeds: [first], unencrypted: 'allow' })
    one.handle('hello', () => Buffer.from('you'))
    await other.request(one.id, 'hello', Buffer.of())
    const hasDatagram = /^\w+\t$/m
    await until(
      () => payloads.includes(Buffer.from('hello').toString('hex')) && hasDatagram.test(payloads),
    )
    capture.kill('SIGINT')
    await once(capture, 'exit')
    const text = shown(file, ports)
    t.match(text, /gyre \d+ ping/, 'the checksum does not prevent decoding')
    t.match(text, /Message: gyre\.StreamMessage[^]*Field\(3\): topic = hello/)
    t.notMatch(text, /Lua Error|Malformed/)
  },
)

t.test('the generated protobuf code matches the schema', async (t) => {
  const dir = t.testdir()
  execFileSync(process.execPath, ['proto/generate.js', dir])
  for (const file of ['gyre.js', 'gyre.d.ts']) {
    t.equal(readFileSync(join(dir, file), 'utf8'), readFileSync(join('proto', file), 'utf8'), file)
  }
})
