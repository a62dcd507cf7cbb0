import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join as pathTo } from 'node:path'
import t from 'tap'
import { newKey } from '../../lib/index.js'
import { exportMetrics } from '../../lib/observe/index.js'
import { freePort } from '../support/free-port.js'
import { join } from '../support/real-cluster.js'
import { documentsIn } from './platforms/files.js'
import { startAgent } from '../support/agent.js'
import '../support/children.js'

// These tests check that the files in deploy/ match what gyre actually does.

const read = (file: string): string => readFileSync(`deploy/${file}`, 'utf8')
const documents = (file: string): any[] => documentsIn(`deploy/${file}`)

t.test('every metric that the dashboard and the alerts use is exported', async (t) => {
  const text = await exportMetrics(await join(t, { id: 'a' })).metrics()
  const known = new Set(
    [...text.matchAll(/^# TYPE (\S+) (\S+)/gm)].flatMap(([, name, type]) => {
      return type === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name]
    }),
  )
  for (const file of ['grafana.json', 'alerts.yaml']) {
    const named = new Set([...read(file).matchAll(/\bgyre_\w+/g)].map(([name]) => name))
    t.ok(named.size > 4, file)
    for (const name of named) t.ok(known.has(name), `${file}: ${name}`)
  }
  JSON.parse(read('grafana.json'))
})

t.test('the commands in the Kubernetes and Compose manifests run', async (t) => {
  const dir = t.testdir({ key: newKey() })
  const set = documents('kubernetes.yaml').find(({ kind }) => kind === 'StatefulSet')
  const { containers, terminationGracePeriodSeconds } = set.spec.template.spec
  t.ok(terminationGracePeriodSeconds > 25, 'the grace period is long enough for a leave')
  // The name of the headless service resolves to the first pod itself.
  const endpoint = `127.0.0.1:${await freePort()}`
  const places: [string | RegExp, string][] = [
    ['[$(POD_IP)]:7946', endpoint],
    ['$(POD_NAME)', 'gyre-0'],
    ['$(POD_NAMESPACE)', 'shop'],
    ['/etc/gyre/key', pathTo(dir, 'key')],
    ['/var/lib/gyre/', `${dir}/`],
    ['[::]:9700', '127.0.0.1:0'],
    ['--seed=gyre:7946', `--seed=${endpoint}`],
  ]
  const [, ...args] = containers[0].args.map((arg: string) => {
    return places.reduce((text, [from, to]) => text.replace(from, to), arg)
  })
  const { url } = await startAgent(t, 'x', args)
  for (const probe of ['readinessProbe', 'livenessProbe']) {
    const { path } = containers[0][probe].httpGet
    t.equal((await fetch(new URL(path, url))).status, 200, path)
  }
  const { keys, ...services } = documents('compose.yaml')[0].services
  t.same(Object.keys(services), ['member'])
  const here = (command: string): string => command.replaceAll('/keys/', `${dir}/compose-`)
  // The `gyre` command and the user `node` exist only in the image, so the test replaces both.
  const script = here(keys.entrypoint[2]).replace(
    'gyre',
    `'${process.execPath}' dist/lib/cli/main.js`,
  )
  for (const text of ['a first start', 'a second one']) {
    const { status, stderr } = spawnSync('sh', ['-c', script.replace('chown node', 'ls')])
    t.equal(status, 0, `${text}: ${stderr}`)
  }
  for (const [id, { command }] of Object.entries<any>(services)) {
    const local = here(command).replaceAll(/(?<=--seed )\S+/g, '127.0.0.1:1')
    const [, ...flags] = local.replaceAll(/\S+:(7946|9700)/g, '127.0.0.1:0').split(' ')
    t.match(await startAgent(t, id, flags), { endpoint: /^127\.0\.0\.1:/ }, command)
  }
})

t.test('pods meet the restricted Pod Security Standard and have time to hand off slots', (t) => {
  const files = [
    'kubernetes.yaml',
    'kubernetes-sidecar.yaml',
    '../examples/new-service/kubernetes.yaml',
  ]
  for (const file of files) {
    const all = documents(file)
    const { spec } = all.find(({ kind }) => kind === 'StatefulSet').spec.template
    t.match(spec.securityContext, {
      runAsNonRoot: true,
      seccompProfile: { type: 'RuntimeDefault' },
    })
    t.equal(spec.topologySpreadConstraints.length, 1, file)
    t.ok(
      all.some(({ kind }) => kind === 'PodDisruptionBudget'),
      file,
    )
    for (const { securityContext, resources, lifecycle } of spec.containers) {
      t.same(securityContext, { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } })
      t.ok(resources.requests.memory, file)
      const seconds = lifecycle === undefined ? 0 : lifecycle.preStop.sleep.seconds
      t.ok(seconds < spec.terminationGracePeriodSeconds, file)
    }
  }
  t.end()
})

t.test('the agent accepts the configuration in the sidecar manifest', async (t) => {
  const all = documents('kubernetes-sidecar.yaml')
  const text = all.find(({ kind }) => kind === 'ConfigMap').data['gyre.yaml']
  const dir = t.testdir({ key: newKey() })
  const here = text
    .replace('web-members:7946', '127.0.0.1:1')
    .replace('/etc/gyre-key', dir)
    .replaceAll(/\[::]:\d+/g, '127.0.0.1:0')
    .replace('notice: 5', 'notice: 0')
  writeFileSync(pathTo(dir, 'gyre.yaml'), here)
  t.match(await startAgent(t, 'x', ['--config', pathTo(dir, 'gyre.yaml')]), { url: /^http/ })
})

t.test('every deployment file sets a cluster name', (t) => {
  // Two clusters with the same name would merge if a seed of one pointed to the other.
  for (const file of ['kubernetes.yaml', 'compose.yaml', 'gyre.service']) {
    t.match(read(file), /--cluster[ =]\S+/, file)
  }
  t.end()
})

const analyze = (args: string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' })
const noAnalyzer = analyze(['--version']).status !== 0 && 'no systemd-analyze'

t.test('systemd-analyze accepts the unit file', { skip: noAnalyzer }, async (t) => {
  const unit = pathTo(t.testdir(), 'gyre.service')
  writeFileSync(unit, read('gyre.service'))
  const { stderr } = analyze(['verify', unit])
  t.notMatch(stderr, /gyre\.service:\d+/)
})

const noLinter = spawnSync('actionlint', ['-version']).status !== 0 && 'no actionlint'

t.test('actionlint accepts the GitHub workflow', { skip: noLinter }, async (t) => {
  const { status, stdout } = spawnSync('actionlint', { encoding: 'utf8' })
  t.equal(status, 0, stdout)
})
