import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { kubernetesSeeds } from '../../../lib/membership/discovery/kubernetes.js'
import { until } from '../../support/until.js'
import { ControlPlane } from './control-plane.js'
import { documentsIn, filesWith } from './files.js'

// Checks the manifests and `k8s:` discovery against a real Kubernetes API server. To run this file,
// use `npm run test:soak kubernetes`.

t.setTimeout(300_000)
const api = new ControlPlane(t)
await api.start()

const objectsIn = (file: string): any[] => documentsIn(file).filter((one) => one?.apiVersion)
const named = (kind: string, name: string): object => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
})

let namespaces = 0
/** Creates a namespace that enforces the `restricted` Pod Security Standard. */
async function newNamespace(): Promise<string> {
  const name = `test-${++namespaces}`
  const labels = {
    'pod-security.kubernetes.io/enforce': 'restricted',
    'pod-security.kubernetes.io/warn': 'restricted',
  }
  await api.create({ ...named('Namespace', name), metadata: { name, labels } })
  await api.create(named('ServiceAccount', 'default'), name)
  return name
}

/** Returns a pod of a workload, as the workload's controller would create it. */
function podOf({ spec: { template, volumeClaimTemplates = [] } }: any, name: string): any {
  const claims = volumeClaimTemplates.map(({ metadata }: any) => {
    return { name: metadata.name, persistentVolumeClaim: { claimName: metadata.name } }
  })
  const spec = { ...template.spec, volumes: [...(template.spec.volumes ?? []), ...claims] }
  return { ...named('Pod', name), metadata: { ...template.metadata, name }, spec }
}

/** Creates objects, and a pod of each workload, in a new namespace. Returns the namespace. */
async function apply(objects: readonly any[]): Promise<string> {
  const namespace = await newNamespace()
  for (const object of objects) {
    await api.create(object, namespace)
    if (object.spec?.template !== undefined) await api.create(podOf(object, 'sample'), namespace)
  }
  return namespace
}

t.test('the API server accepts every manifest without a warning', async (t) => {
  const files = filesWith('^ *apiVersion:')
  t.ok(files.length >= 5, 'the manifests in deploy/, examples/ and the documentation are found')
  for (const file of files) {
    t.ok(objectsIn(file).length > 0, `${file} contains objects`)
    await t.resolves(apply(objectsIn(file)), file)
  }
})

t.test('the API server rejects a broken manifest', async (t) => {
  const mistakes: readonly [(container: any) => unknown, RegExp][] = [
    [(container) => (container.readynessProbe = {}), /unknown field .*readynessProbe/],
    [(container) => delete container.securityContext, /PodSecurity .*restricted/],
    [(container) => (container.volumeMounts[0].name = 'missing'), /Not found: "missing"/],
  ]
  for (const [mistake, message] of mistakes) {
    const workload = objectsIn('deploy/kubernetes.yaml').find(({ kind }) => kind === 'StatefulSet')
    mistake(workload.spec.template.spec.containers[0])
    await t.rejects(apply([workload]), { message })
  }
})

t.test('discovery works with the documented permissions, and needs them', async (t) => {
  const [account, role, binding] = objectsIn('docs/operations/platforms/kubernetes.md')
  const [service, workload] = objectsIn('deploy/kubernetes.yaml')
  // Unlike DNS, the API must list pods that are not ready even if the Service does not publish them.
  const spec = { ...service.spec, publishNotReadyAddresses: false }
  const ipv6 = { ...named('Service', 'six'), spec: { ...spec, ipFamilies: ['IPv6'] } }
  const namespace = await apply([account, role, { ...service, spec }, ipv6])
  const base = `/api/v1/namespaces/${namespace}`
  const { body } = await api.call('POST', `${base}/serviceaccounts/gyre/token`, { spec: {} })
  writeFileSync(join(api.dir, 'token'), body.status.token)
  writeFileSync(join(api.dir, 'namespace'), namespace)
  process.env.KUBERNETES_SERVICE_HOST = '127.0.0.1'
  process.env.KUBERNETES_SERVICE_PORT = String(api.port)

  /** Waits until a seed gives the expected addresses or fault. Controllers act asynchronously. */
  const gives = async (seed: string, expected: RegExp, title: string): Promise<void> => {
    let found = ''
    await until(async () => {
      const { endpoints, failures } = await kubernetesSeeds(seed, api.dir).find()
      found = [...endpoints.toSorted(), ...failures.map(({ message }) => message)].join(' ')
      return expected.test(found)
    }, 60_000).catch(() => {})
    t.match(found, expected, title)
  }

  const forbidden = /403: .* cannot list resource "endpointslices" .* RoleBinding/
  await gives('gyre:7946', forbidden, 'the Role alone is not enough')
  await api.create(binding, namespace)
  await gives('gyre:7946', /"gyre" .* has no pods/, 'a Service without pods is reported')
  await gives('grye:7946', /"grye" .* does not exist/, 'a misspelt Service is reported')
  await gives('default/gyre:7946', forbidden, 'the permission is limited to one namespace')

  await api.create(named('Node', 'node'))
  for (const n of [1, 2]) {
    const pod = podOf(workload, `gyre-${n}`)
    await api.create({ ...pod, spec: { ...pod.spec, nodeName: 'node' } }, namespace)
    const podIPs = [{ ip: `10.244.0.${n}` }, { ip: `fd00:244::${n}` }]
    const status = { podIP: podIPs[0].ip, podIPs }
    await api.call('PATCH', `${base}/pods/gyre-${n}/status`, { status })
  }
  await gives(
    'gyre:7946',
    /^10.244.0.1:7946 10.244.0.2:7946$/,
    'pods that are not ready are listed',
  )
  await gives('six:7946', /^\[fd00:244::1]:7946 \[fd00:244::2]:7946$/, 'IPv6 pods are listed')
  await api.call('DELETE', `${base}/pods/gyre-1?gracePeriodSeconds=0`)
  await gives(`${namespace}/gyre:7946`, /^10.244.0.2:7946$/, 'a deleted pod is no longer listed')
})
