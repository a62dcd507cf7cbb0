import t from 'tap'
import {
  errorOf as rebuild,
  failureOf,
  isFailure,
  withoutStacks,
} from '../../../lib/entities/calls/failure.js'
import { Entity } from '../../../lib/entities/index.js'
import { errorOf, keyOn, withMembers } from '../members.js'

t.test('an error keeps its causes and its JSON properties, and names its caller', async (t) => {
  class Stock extends Entity {
    state = {}
    reserve() {
      const cause = Object.assign(new TypeError('refused', { cause: 'closed' }), { port: 80 })
      const details = { status: 409, items: ['tea'], date: new Date(), big: 1n }
      throw Object.assign(new Error('fetch failed', { cause }), details)
    }
  }
  await withMembers(2, async (members) => {
    const stocks = await members.open('stock', Stock)
    async function checkoutHandler(key: string) {
      await stocks[0].get(key).reserve()
    }
    for (const owner of stocks) {
      const error = await errorOf(checkoutHandler(keyOn(owner)))
      t.strictSame({ ...error }, { status: 409, items: ['tea'] })
      t.match(error.cause, { name: 'TypeError', message: 'refused', port: 80, cause: 'closed' })
      t.match(error.stack, /Stock\.reserve[^]*at async checkoutHandler/)
    }
  })
})

t.test('a receipt stores no stack of an error or of its causes', async (t) => {
  const stored = withoutStacks(failureOf(new Error('outer', { cause: new Error('inner') })))
  t.equal(
    JSON.stringify(stored),
    JSON.stringify({ name: 'Error', message: 'outer', cause: { name: 'Error', message: 'inner' } }),
  )
})

t.test('a thrown value without a message is described', async (t) => {
  const thrown = [{ status: 402 }, 'declined', null, new Map()]
  const messages = thrown.map((value) => failureOf(value).message)
  t.same(messages, ['{"status":402}', 'declined', 'null', '[object Map]'])
})

t.test('a hostile error is copied within limits', async (t) => {
  const circular = new Error('again')
  circular.cause = circular
  t.equal(JSON.stringify(failureOf(circular)).match(/"message"/g)?.length, 5)
  const large = Object.assign(new Error('large'), { body: 'x'.repeat(10_000), small: 1 })
  t.strictSame(failureOf(large).properties, { small: 1 })
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  t.equal(failureOf(proxy).properties, undefined)
  const polluting = rebuild(failureOf(JSON.parse('{"message":"m","__proto__":{"a":1}}')))
  t.ok(polluting instanceof Error && !('a' in polluting))
  const plain = { name: 'Error', message: 'm' }
  t.ok(isFailure(failureOf(circular)))
  t.notOk(isFailure({ ...plain, cause: failureOf(circular) }))
  t.notOk(isFailure({ ...plain, cause: null }))
  t.notOk(isFailure({ ...plain, properties: 'text' }))
})

t.test('an error points to migrate if the stored state lacks a field', async (t) => {
  let isHostile = false
  class Cart extends Entity {
    state: any = {
      items: [],
      user: { visits: 0, coupons: [] },
      get trap() {
        if (isHostile) throw new Error('getter')
        return undefined
      },
    }
    redeem() {
      this.state.user.coupons.push(1)
    }
    visit() {
      this.state.user.visits++
    }
    refuse(error: unknown = new Error('refused')) {
      throw error
    }
  }
  await withMembers(1, async (members) => {
    const [carts] = await members.open('carts', Cart)
    const put = (key: string, user: object) => {
      const state = JSON.stringify({ items: [], user })
      return members.put('carts', key, `{"format":1,"version":1,"receipts":[],"state":${state}}`)
    }
    await put('a', { visits: 1 })
    await put('b', { coupons: [] })
    await put('c', { visits: 1, coupons: null })
    await t.rejects(carts.get('a').redeem(), { message: /lacks state\.user\.coupons.*"migrate"/ })
    await t.rejects(carts.get('b').visit(), { code: 'BAD_VALUE', message: /lacks state.user.vis/ })
    const refused = await errorOf(carts.get('a').refuse())
    t.equal(refused.message, 'refused', "the application's own message is unchanged")
    t.match(refused.stack, /"migrate"/)
    t.match((await errorOf(carts.get('a').refuse('text'))).stack, /^Error: text\n.*"migrate"/)
    t.notMatch((await errorOf(carts.get('c').redeem())).stack, /migrate/)
    isHostile = true
    t.notMatch((await errorOf(carts.get('a').redeem())).stack, /migrate/)
  })
})
