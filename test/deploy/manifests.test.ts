import { globSync } from 'node:fs'
import t from 'tap'
import { documentsIn } from './platforms/files.js'

t.test('the manifest for voters leaves crash probation off', async (t) => {
  const { spec } = documentsIn('deploy/kubernetes.yaml').find(({ kind }) => kind === 'StatefulSet')
  const flags = spec.template.spec.containers[0].args.join(' ')
  t.match(flags, '--snapshot=')
  t.notMatch(flags, '--crash-probation')
})

t.test('every manifest for members keeps the cluster port out of a service mesh', async (t) => {
  const files = [...globSync('deploy/kubernetes*.yaml'), 'examples/new-service/kubernetes.yaml']
  const exclusions = {
    'traffic.sidecar.istio.io/excludeInboundPorts': '7946',
    'traffic.sidecar.istio.io/excludeOutboundPorts': '7946',
    'config.linkerd.io/skip-inbound-ports': '7946',
    'config.linkerd.io/skip-outbound-ports': '7946',
  }
  for (const file of files) {
    const { spec } = documentsIn(file).find(({ spec }) => spec?.template)
    t.hasStrict(spec.template.metadata.annotations, exclusions, file)
  }
})
