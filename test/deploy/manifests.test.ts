import t from 'tap'
import { documentsIn } from './platforms/files.js'

t.test('the manifest for voters leaves crash probation off', async (t) => {
  const { spec } = documentsIn('deploy/kubernetes.yaml').find(({ kind }) => kind === 'StatefulSet')
  const flags = spec.template.spec.containers[0].args.join(' ')
  t.match(flags, '--snapshot=')
  t.notMatch(flags, '--crash-probation')
})
