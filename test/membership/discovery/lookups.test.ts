import t from 'tap'
import { GyreError } from '../../../lib/base/error.js'
import { emptyAnswer } from '../../../lib/membership/discovery/discovery.js'
import { type Seed, seedsOf } from '../../../lib/membership/discovery/index.js'

async function isAnswered(seed: Seed): Promise<boolean> {
  const source = seedsOf([seed])
  await source.find()
  return source.lookups!()[0].isAnswered
}

t.test('a lookup is answered only if it shows which addresses exist', async (t) => {
  const codes = { ENOTFOUND: true, ENODATA: true, EAI_AGAIN: false, ETIMEOUT: false, ENOENT: false }
  for (const [code, expected] of Object.entries(codes)) {
    const failures = [new GyreError('SEED_UNRESOLVED', code, { cause: { code } })]
    t.equal(await isAnswered({ find: async () => ({ endpoints: [], failures }) }), expected, code)
  }
  t.ok(await isAnswered({ find: async () => emptyAnswer('k8s:api:1', 'it has no pods') }))
  t.ok(await isAnswered(`file:${t.testdir()}/missing`))
  t.notOk(await isAnswered({ find: () => Promise.reject(null) }))
  t.notOk(seedsOf(['api:1']).lookups!()[0].isAnswered, 'no lookup has finished')
})

t.test('addresses, files and lists of host names are fixed, and services are not', async (t) => {
  const fixedOf = (...seeds: Seed[]): string[] => {
    return seedsOf(seeds).lookups!().flatMap(({ name, isFixed }) => (isFixed ? [name] : []))
  }
  for (const list of [['10.0.0.1:1'], ['[fd00::1]:1'], ['file:seeds'], ['a:1', 'b:1']]) {
    t.same(fixedOf(...list), list)
  }
  t.same(fixedOf('api:1', 'srv:api', 'k8s:api:1', 'mdns:api', seedsOf([])), [])
})
