import t from 'tap'
import { PeerTokens } from '../../../lib/cluster/messages/peer-tokens.js'

t.test(
  'the last token received from a member stays in use until the member sends a new one',
  async (t) => {
    const asked: { tell(token: string): void; fail(): void }[] = []
    const messenger = {
      callInternal: () => {
        return new Promise<Uint8Array>((resolve, reject) => {
          asked.push({
            tell: (token) => resolve(Buffer.from(token)),
            fail: () => reject(new Error('no answer')),
          })
        })
      },
      handlers: { addInternal: () => () => {} },
    }
    let incarnation = 1
    const live = (): never => [{ id: 'a', isSelf: true }, { id: 'b' }, { id: 'c' }] as never
    const roster = { get: () => ({ incarnation }) as never, live }
    const tokens = new PeerTokens(messenger, roster, { add() {}, exist: false })
    await tokens.learnAll()
    t.equal(asked.length, 0, 'no token is requested until one is needed')
    const first = tokens.of('b')
    asked[0].fail()
    await t.rejects(first, { message: 'no answer' })
    const second = tokens.of('b')
    asked[1].tell('one')
    t.equal(await second, 'one')
    t.equal(await tokens.of('b'), 'one')
    t.equal(asked.length, 2)

    incarnation++
    const third = tokens.of('b')
    asked[2].fail()
    t.equal(await third, 'one')
    const fourth = tokens.of('b')
    incarnation++
    const fifth = tokens.of('b')
    asked[4].tell('two')
    t.equal(await fifth, 'two')
    asked[3].fail()
    t.equal(await fourth, 'one')
    t.equal(await tokens.of('b'), 'two', 'the late failure of an earlier request changes nothing')
    t.equal(asked.length, 5)

    const all = tokens.learnAll()
    asked[5].tell('of c')
    await all
    t.equal(await tokens.of('c'), 'of c', 'learnAll() fetches the missing tokens')
    t.equal(asked.length, 6)
  },
)
