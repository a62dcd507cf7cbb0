import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { newKey } from '../../lib/index.js'
import { type HostOptions, type HostProcess, NamedHosts } from '../support/named-hosts.js'
import { withoutNamespaces } from '../support/namespace.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { isSoak } from '../support/soak.js'
import { until } from '../support/until.js'
import { blocksIn, documentsIn, sectionOf } from './platforms/files.js'
import { compileService } from './platforms/new-service.js'

// Models the network of each platform with namespaces and a DNS server, and runs two replicas with
// the settings from the platform's page or manifest. Only file paths, secrets and the notice period are
// replaced. By default, only the most demanding models run. `npm run test:soak platforms` runs all.

type Variables = Record<string, string>

/** What a replica runs: the agent if `args` is set, and otherwise the service of `gyre init`. */
interface Replica {
  readonly args?: readonly string[]
  readonly env?: Variables
  /** Ports that must accept connections at the replica's address. */
  readonly probes?: readonly number[]
}

interface Model {
  /** The DNS name that the platform provides for all replicas. Without one, they use PostgreSQL. */
  readonly name?: string
  /** Whether the name resolves only after the first replica has started. */
  readonly isLate?: boolean
  /** The command with which the platform checks that a replica is ready. */
  readonly healthCheck?: readonly string[]
  host(n: number): HostOptions
  replica(n: number, ip: string): Replica
}

const key = newKey()
const dir = t.testdir({ key })
const KEY_FILE = join(dir, 'key')
compileService(dir)

const ipv4 = (n: number): HostOptions => ({ addresses: [`10.77.0.${n}/24`] })
const ipv6 = (n: number): HostOptions => ({ addresses: [`fdaa::${n}/64`] })
const ipOf = (address: string): string => address.split('/')[0]

/** Reads the `NAME=value` lines of a section's first block in the given language. */
function assignmentsIn(name: string, language: string): Variables {
  const lines = blocksIn(sectionOf(name), language)[0].matchAll(/^([A-Z_]+) ?= ?"?(.*?)"?$/gm)
  return Object.fromEntries([...lines].map(([, variable, value]) => [variable, value]))
}

function variablesOf(list: readonly any[]): Variables {
  const given = list.filter(({ value }) => value !== undefined)
  return Object.fromEntries(given.map(({ name, key, value }) => [name ?? key, value]))
}

/** Returns the last container of a manifest, with the pod's variables expanded. */
function podOf(file: string, n: number, ip: string): Replica {
  const objects = documentsIn(file)
  const { containers } = objects.find(({ kind }) => kind === 'StatefulSet').spec.template.spec
  const { args, env, readinessProbe } = containers.at(-1)
  const fields: Variables = {
    'metadata.name': `pod-${n}`,
    'metadata.namespace': 'shop',
    'spec.nodeName': `node-${n}`,
    'status.podIP': ip,
  }
  const variables: Variables = {}
  const expand = (text: string): string => {
    return text
      .replaceAll(/\$\((\w+)\)/g, (_, name) => variables[name])
      .replace(/\/(etc\/gyre(-key)?|run\/secrets\/.*)\/(cluster\.)?key/, KEY_FILE)
      .replace('/var/lib/gyre/', join(dir, `${ip}-`))
      .replace('/etc/gyre/', `${dir}/`)
  }
  for (const { name, value, valueFrom } of env) {
    if (valueFrom?.secretKeyRef) continue
    variables[name] = value === undefined ? fields[valueFrom.fieldRef.fieldPath] : expand(value)
  }
  const config = objects.find(({ kind }) => kind === 'ConfigMap')?.data['gyre.yaml']
  if (config !== undefined) writeFileSync(join(dir, 'gyre.yaml'), expand(config))
  // The notice period is skipped to keep the test short.
  return {
    args: args && [...args.map(expand), '--notice=0'],
    env: { ...variables, NOTICE_MS: '0' },
    probes: [readinessProbe.httpGet.port, ...(config === undefined ? [] : [8080])],
  }
}

const MANIFESTS = {
  'deploy/kubernetes.yaml': 'gyre',
  'deploy/kubernetes-sidecar.yaml': 'web-members',
  'examples/new-service/kubernetes.yaml': 'new-service-members',
}
const [compose, swarm] = ['Compose', 'Swarm']
  .map(sectionOf)
  .flatMap(documentsIn)
  .map(({ services }) => {
    return { env: { ...services.shop.environment, KEY_FILE } }
  })
const dockerfile = readFileSync('examples/new-service/Dockerfile', 'utf8')
const ecs = JSON.parse(blocksIn(sectionOf('Amazon ECS'), 'json')[0])
const railway = (): Replica => ({ env: assignmentsIn('Railway', 'ini') })

const MODELS: Record<string, Model> = {
  'deploy/compose.yaml': {
    name: 'member',
    host: ipv4,
    replica() {
      const { command } = documentsIn('deploy/compose.yaml')[0].services.member
      return { args: command.replace('/keys/key', KEY_FILE).split(' '), probes: [9700] }
    },
  },
  'Docker Compose': {
    name: 'shop',
    healthCheck: JSON.parse(/^ +CMD (.*)/m.exec(dockerfile)![1]),
    host: ipv4,
    replica: () => compose,
  },
  'Docker Swarm': {
    name: 'tasks.shop',
    healthCheck: documentsIn(sectionOf('Swarm'))[0].services.shop.healthcheck.test.slice(1),
    isLate: true,
    host: (n) => ({ ...ipv4(n), decoy: '172.18.0.3/16' }),
    replica: () => swarm,
  },
  'Amazon ECS': {
    healthCheck: ecs.healthCheck.command.slice(1),
    host: (n) => ({ ...ipv4(n), decoy: '169.254.172.2/22' }),
    replica: () => ({ env: variablesOf(ecs.environment) }),
  },
  'Fly.io': {
    name: 'shop.internal',
    host: (n) => ({ ...ipv6(n), decoy: '172.19.0.2/29', hostsFile: `fdaa::${n} fly-local-6pn` }),
    replica: () => ({ env: assignmentsIn('Fly.io', 'toml') }),
  },
  Render: {
    host: ipv4,
    replica() {
      const [{ envVars }] = documentsIn(sectionOf('Render'))[0].services
      return { env: variablesOf(envVars), probes: [10_000] }
    },
  },
  'Railway with IPv6': { host: ipv6, replica: railway },
  'Railway with dual stack': {
    host: (n) => ({ addresses: [...ipv4(n).addresses, ...ipv6(n).addresses] }),
    replica: railway,
  },
  systemd: {
    name: 'shop.example.internal',
    host: (n) => ({ addresses: [`10.0.0.${n}/16`], decoy: `192.0.2.${n}/24` }),
    replica(n) {
      const [command] = /agent --.*/.exec(readFileSync('deploy/gyre.service', 'utf8')) ?? ['']
      const local = command
        .replace('${CREDENTIALS_DIRECTORY}/cluster.key', KEY_FILE)
        .replace('/var/lib/gyre/', join(dir, `${n}-`))
        .replace('$GYRE_ARGS', assignmentsIn('systemd', 'ini').GYRE_ARGS)
      return { args: local.split(' ') }
    },
  },
}
for (const [title, name] of Object.entries({
  'Amazon ECS': 'shop.prod.internal',
  Render: 'shop-discovery',
  'Railway with dual stack': 'shop.railway.internal',
})) {
  const replica: Model['replica'] = (...args) => {
    return { env: { ...MODELS[title].replica(...args).env, SEEDS: `${name}:7946` } }
  }
  MODELS[`${title}, without a database`] = { ...MODELS[title], name, isLate: true, replica }
}
for (const [file, name] of Object.entries(MANIFESTS)) {
  for (const [family, host] of Object.entries({ IPv4: ipv4, IPv6: ipv6 })) {
    MODELS[`${file} on ${family} pods`] = { name, host, replica: (n, ip) => podOf(file, n, ip) }
  }
}

/** Waits until a replica has printed a matching line. On failure, shows what it has printed. */
async function prints(replica: HostProcess, pattern: RegExp): Promise<void> {
  const { child } = replica
  await until(() => pattern.test(replica.output) || child.stdout!.closed).catch(() => {})
  if (!pattern.test(replica.output)) throw new Error(`expected ${pattern} in:\n${replica.output}`)
}

async function check(t: Test, model: Model): Promise<void> {
  const database = model.name === undefined ? await startPostgres() : undefined
  t.teardown(() => database?.stop())
  // A Unix socket is reachable from every namespace, and hides the client's address as a pooler does.
  const STORE = database ? `${database.url}?host=${database.dir}` : 'memory'
  const network = new NamedHosts(t)
  const options = [1, 2].map((n) => model.host(n))
  const hosts = [await network.add(options[0]), await network.add(options[1])]
  const ips = options.map(({ addresses }) => ipOf(addresses[0]))
  const all = options.flatMap(({ addresses }) => addresses.map(ipOf))
  const settings = ips.map((ip, at) => model.replica(at + 1, ip))
  const start = async (at: number): Promise<HostProcess> => {
    const { args, env } = settings[at]
    const program = args ? ['dist/lib/cli/main.js', ...args, '--json'] : [join(dir, 'main.js')]
    const secret = env?.KEY_FILE === undefined && { CLUSTER_KEY: key }
    const replica = network.start(hosts[at], [process.execPath, ...program], {
      ...secret,
      ...env,
      STORE,
    })
    await prints(replica, args ? /"event":"ready"/ : /listening on/)
    return replica
  }
  if (model.name && !model.isLate) await network.publish(model.name, all)
  const first = await start(0)
  if (model.healthCheck) {
    const [code] = await once(network.start(hosts[0], model.healthCheck).child, 'exit')
    t.equal(code, 0, 'the first replica passes its health check while it is alone')
  }
  if (model.isLate) await network.publish(model.name, all)
  const second = await start(1)
  // The agent prints JSON, and the service prints log messages.
  const id = `(pod-2|${hosts[1].name}:7946)`
  const reports = (state: string): Promise<void> => {
    return prints(first, new RegExp(`${id}(","state":"|: \\w+ → )${state}`))
  }
  await t.resolves(reports('alive'), 'the replicas form a cluster')
  if (!settings[0].args)
    t.match(
      first.output,
      database ? /kept in .*PostgreSQL/ : 'kept in the memory store',
      'no file is the store',
    )
  for (const port of settings[0].probes ?? []) {
    const probe = ['bash', '--norc', '-c', `: </dev/tcp/${ips[0]}/${port} && echo open`]
    t.equal(await network.run(hosts[1], probe), 'open\n', `port ${port} is reachable`)
  }
  second.child.kill('SIGTERM')
  await t.resolves(reports('left'), 'a replica leaves gracefully')
}

t.jobs = 2
t.setTimeout(300_000)
const SELECTED = isSoak ? /./ : /Swarm|ECS|IPv6 pods/
for (const [title, model] of Object.entries(MODELS).filter(([name]) => SELECTED.test(name))) {
  t.test(
    `replicas find each other: ${title}`,
    { skip: withoutNamespaces() || (!model.name && noPostgres), timeout: 120_000 },
    (t) => check(t, model),
  )
}
