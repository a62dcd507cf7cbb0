import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import t, { type Test } from 'tap'
import '../../support/children.js'
import { isSoak } from '../../support/soak.js'

/** Each case has the length of the seed's blocks and of the joining member's blocks. */
type Case = readonly [seedMs: number, joinerMs: number, isEncrypted: boolean]

const SHORT_FORM: readonly Case[] = [
  [2_500, 0, true],
  [0, 1_200, false],
]
const LONG_FORM = [1_200, 2_500, 8_000].flatMap((ms) =>
  [false, true].flatMap((isEncrypted): Case[] => [
    [ms, 0, isEncrypted],
    [0, ms, isEncrypted],
    [ms, ms, isEncrypted],
  ]),
)

async function start(t: Test, settings: object) {
  const args = [JSON.stringify(settings)]
  const child = fork('test/cluster/connectivity/busy-member.js', args, { execArgv: [] })
  t.teardown(() => child.kill('SIGKILL'))
  const [{ endpoint, members }] = await once(child, 'message')
  const call = async (to: string): Promise<unknown> => {
    child.send(to)
    return (await once(child, 'message'))[0]
  }
  return { endpoint, members, call }
}

t.setTimeout(600_000)
t.jobs = LONG_FORM.length
for (const [seedMs, joinerMs, isEncrypted] of isSoak ? LONG_FORM : SHORT_FORM) {
  const blocks = `with blocks of ${joinerMs} ms joins and calls a seed with blocks of ${seedMs} ms`
  const title = `${isEncrypted ? 'an encrypting' : 'a'} member ${blocks}`
  t.test(title, { timeout: 600_000 }, async (t) => {
    const keys = isEncrypted ? randomBytes(32).toString('base64') : undefined
    const common = { keys, timeoutMs: 15_000 + 12 * Math.max(seedMs, joinerMs) }
    const seed = await start(t, { ...common, id: 'seed', blockMs: seedMs })
    const seeds = [seed.endpoint]
    const joiner = await start(t, { ...common, id: 'joiner', blockMs: joinerMs, seeds })
    t.equal(joiner.members, 2, 'the first attempt to join succeeds')
    const expected = { outcomes: ['ok', 'ok'], problems: [] }
    t.same(await joiner.call('seed'), expected)
    t.same(await seed.call('joiner'), expected)
  })
}
