import t from 'tap'
import { PROBLEMS_TOPIC } from '../../lib/base/status/problems-topic.js'
import { withoutKeys } from '../../lib/observe/without-keys.js'
import { simulate } from '../../sim/index.js'

const PROBLEM = { code: 'HOT', message: 'it is hot', effect: 'e', help: 'h', urgent: false }

t.test('the keys of a problem end its message, unless the reader has no token', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [a, b] = await world.joinAll()
    const problems = [{ ...PROBLEM, keys: 'look at "secret"' }]
    a.addStatus(() => ({ adapter: 'queue', name: 'mail', problems }))
    const report = { adapter: 'queue', name: 'mail', problems, at: 1 }
    void a.broadcast(PROBLEMS_TOPIC, Buffer.from(JSON.stringify(report)))
    await world.run(2_000)
    for (const status of [a.status(), b.status()]) {
      const message = 'it is hot; look at "secret"'
      t.match(status.troubles, [{ message, sentence: message }])
      const shown = JSON.stringify(status, withoutKeys)
      t.notMatch(shown, 'secret')
      t.match(JSON.parse(shown).troubles, [{ message: /^it is hot$/, sentence: /^it is hot$/ }])
      const others = JSON.stringify(status, (name, value) =>
        name === 'message' || name === 'sentence' ? undefined : value,
      )
      t.notMatch(others, 'secret', 'an older admin server would publish a key in any other field')
    }
  })
})
