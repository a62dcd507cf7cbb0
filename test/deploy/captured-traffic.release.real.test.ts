import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import { newKey } from '../../lib/index.js'
import { compileWorkers } from '../examples/workers-project.js'
import { NamedHosts } from '../support/named-hosts.js'
import { type NetworkNamespace, withoutNamespaces } from '../support/namespace.js'
import { until } from '../support/until.js'
import { documentsIn } from './platforms/files.js'
import { compileService } from './platforms/new-service.js'

// Runs two pods of each shipped manifest in network namespaces, and searches the packets between them for
// a secret. The clients connect over loopback, which is not captured.

const SECRET = 'planted-secret'
/** Crosses the wire in plaintext at the end, which shows that the capture is complete and readable. */
const MARKER = 'end-of-capture'
const IPS = ['10.7.0.1', '10.7.0.2']
const CLI = resolve('dist/lib/cli/main.js')
const TEMPLATE_MANIFEST = 'examples/new-service/kubernetes.yaml'

const lacksPrograms = ['tcpdump', 'dnsmasq'].some((name) => spawnSync(name, ['--version']).error)
const skip = withoutNamespaces() || (lacksPrograms && 'it needs tcpdump and dnsmasq')
const timeout = 120_000
t.setTimeout(300_000)
t.jobs = 3

interface Workload {
  readonly manifest: string
  /** The container that runs gyre, and the command of its image. */
  readonly container: string
  readonly entrypoint: readonly string[]
  /** The values that the manifest leaves to its user. */
  readonly env?: Readonly<Record<string, string>>
  /** The command of the pod's other container. */
  readonly neighbour?: readonly string[]
}

/** Creates the files of a container's volumes below `root`, and returns a function that relocates paths. */
function mountVolumes(root: string, objects: any[], pod: any, container: any) {
  const paths: string[] = container.volumeMounts.map(({ mountPath }: any) => mountPath)
  const relocate = (text: string): string =>
    text.replaceAll(new RegExp(`(${paths.join('|')})/`, 'g'), `${root}$&`)
  const key = newKey()
  for (const { name, mountPath } of container.volumeMounts) {
    const { configMap } = pod.volumes.find((volume: any) => volume.name === name)
    const files: Record<string, string> = configMap
      ? objects.find(({ metadata }) => metadata.name === configMap.name).data
      : { key, 'cluster.key': key }
    mkdirSync(root + mountPath, { recursive: true })
    for (const [file, text] of Object.entries(files))
      writeFileSync(join(root + mountPath, file), relocate(text), { mode: 0o600 })
  }
  return relocate
}

/** Starts the pods as the kubelet would, and records the packets of the first pod from the start. */
async function deploy(t: Test, root: string, workload: Workload) {
  const objects = documentsIn(workload.manifest)
  const { serviceName, template } = objects.find(({ kind }) => kind === 'StatefulSet').spec
  const container = template.spec.containers.find(({ name }: any) => name === workload.container)
  const relocate = mountVolumes(root, objects, template.spec, container)
  const network = new NamedHosts(t)
  const pods: NetworkNamespace[] = []
  for (const ip of IPS) pods.push(await network.add({ addresses: [`${ip}/24`] }))
  await network.publish(serviceName, IPS)

  const file = join(root, 'wire.pcap')
  const dump = network.start(pods[0], `tcpdump -i wire -Z root -U -w ${file}`.split(' '))
  await until(() => dump.output.includes('listening on'))

  for (const [n, pod] of pods.entries()) {
    const fields: Record<string, string> = {
      'metadata.namespace': 'default',
      'metadata.name': `pod-${n}`,
      'spec.nodeName': `node-${n}`,
      'status.podIP': IPS[n],
    }
    const env = { ...workload.env }
    const expand = (text: string): string =>
      relocate(text.replaceAll(/\$\((\w+)\)/g, (_, name) => env[name]))
    for (const { name, value, valueFrom } of container.env)
      env[name] ??= expand(value ?? fields[valueFrom.fieldRef?.fieldPath] ?? '')
    if (workload.neighbour) network.start(pod, [...workload.neighbour, `pod-${n}`])
    network.start(pod, [...workload.entrypoint, ...(container.args ?? []).map(expand)], env)
  }

  /** Runs the body of an async function in a pod, and resolves with its result as a string. */
  const evaluate = async (n: number, body: string): Promise<string> => {
    const code = `(async () => { ${body} })().then(console.log, ({ message }) => console.log(message))`
    return (await network.run(pods[n], [process.execPath, '-e', code])).trim()
  }
  /** Resolves with the number of times that the secret has crossed the wire in plaintext. */
  const countSecrets = async (): Promise<number> => {
    const send = `const socket = dgram.createSocket('udp4'); socket.send('${MARKER}', 9, '${IPS[1]}', () => socket.close())`
    await evaluate(0, send)
    await until(() => readFileSync(file, 'latin1').includes(MARKER))
    return readFileSync(file, 'latin1').split(SECRET).length - 1
  }
  // The pods are ready before they have met, so this also waits until both share one ring.
  const hasJoined = `
    for (;; await new Promise((resolve) => setTimeout(resolve, 200))) {
      const get = (path) => fetch('http://127.0.0.1:9700' + path).catch(() => undefined)
      if (!(await get('/readyz'))?.ok) continue
      if (/^gyre_members\\{.*state="alive".*\\} 2$/m.test(await (await get('/metrics')).text())) return
    }`
  await Promise.all(pods.map((_, n) => evaluate(n, hasJoined)))
  return { evaluate, countSecrets }
}

const textOf = (url: string): string => `return (await fetch('${url}')).text()`

t.test(
  'the pods of the template "entities" reveal no key of an entity',
  { skip, timeout },
  async (t) => {
    const dir = t.testdir()
    compileService(dir)
    const { evaluate, countSecrets } = await deploy(t, dir, {
      manifest: TEMPLATE_MANIFEST,
      container: 'new-service',
      entrypoint: [process.execPath, join(dir, 'main.js')],
      env: { STORE: 'memory' },
    })
    const visit = textOf(`http://127.0.0.1:3000/visits/${SECRET}`)
    t.same(
      [await evaluate(0, visit), await evaluate(1, visit)],
      ['1', '2'],
      'both reach one entity',
    )
    t.equal(await countSecrets(), 0)
  },
)

t.test('the pods of the template "workers" reveal no target', { skip, timeout }, async (t) => {
  const dir = await compileWorkers(t)
  const target = `http://127.0.0.1:3000/healthz?${SECRET}`
  writeFileSync(join(dir, 'targets.txt'), target)
  const { evaluate, countSecrets } = await deploy(t, dir, {
    manifest: TEMPLATE_MANIFEST,
    container: 'new-service',
    entrypoint: [process.execPath, join(dir, 'dist/src/main.js')],
    env: { TARGETS: join(dir, 'targets.txt') },
  })
  const query = textOf(`http://127.0.0.1:3000/status?target=${encodeURIComponent(target)}`)
  for (const n of [0, 1]) t.match(await evaluate(n, query), /"state":/, `pod ${n} finds the owner`)
  t.equal(await countSecrets(), 0)
})

/** Echoes each request and each upgraded connection. The state of every slot is the secret. */
const SERVICE = `
  http.createServer((request, response) => {
    if (request.url.startsWith('/slots/release')) return response.end('${SECRET}')
    response.write(process.argv[1] + ' ')
    request.pipe(response)
  }).on('upgrade', (request, socket) => {
    socket.write('HTTP/1.1 101 OK\\r\\nconnection: upgrade\\r\\nupgrade: echo\\r\\n\\r\\n')
    socket.once('data', (data) => socket.end(process.argv[1] + ' ' + data))
  }).listen(3000, '127.0.0.1')`

/** Finds a user of the other pod, and then sends a request and opens a connection for that user. */
const CLIENT = `
  const url = 'http://127.0.0.1:8080/${SECRET}'
  for (let i = 0; ; i++) {
    const headers = { 'x-user': '${SECRET}' + i, cookie: '${SECRET}' }
    const text = await (await fetch(url, { method: 'POST', headers, body: '${SECRET}' })).text()
    if (!text.startsWith('pod-1')) continue
    const sent = http.get(url, { headers: { ...headers, connection: 'upgrade', upgrade: 'echo' } })
    const [, socket] = await events.once(sent, 'upgrade')
    socket.write('${SECRET}')
    return text + ', ' + (await socket.toArray()).join('')
  }`

t.test(
  'the sidecars reveal no request, response, socket or state',
  { skip, timeout },
  async (t) => {
    const { evaluate, countSecrets } = await deploy(t, t.testdir(), {
      manifest: 'deploy/kubernetes-sidecar.yaml',
      container: 'agent',
      entrypoint: [process.execPath, CLI],
      neighbour: [process.execPath, '-e', SERVICE],
    })
    t.equal(await evaluate(0, CLIENT), `pod-1 ${SECRET}, pod-1 ${SECRET}`)
    t.equal(await countSecrets(), 0)
  },
)
