import t from 'tap'
import { Link } from '../../../lib/adapters/socket-io/link.js'

const PART = Uint8Array.of(1)

/** Returns a link at position 10, and its sender, whose `handled` count the test sets. */
function setUp() {
  const parts: Uint8Array[] = []
  const sender = { handled: 0, send: (part: Uint8Array) => parts.push(part) }
  const link = new Link(sender as never, 10)
  const emitAt = (position: number): void => {
    link.send([PART], true)
    link.reach(position)
  }
  return { link, sender, parts, emitAt }
}

t.test('an event is unconfirmed until the member has handled all of its parts', async (t) => {
  const { link, sender, parts } = setUp()
  link.send([PART], false)
  t.notOk(link.hasUnconfirmedEvents, 'other messages do not count')
  link.send([Uint8Array.of(2), Uint8Array.of(3)], true)
  t.same(Buffer.concat(parts), Buffer.of(1, 2, 3))
  sender.handled = 2
  t.ok(link.hasUnconfirmedEvents)
  sender.handled = 3
  t.notOk(link.hasUnconfirmedEvents)
})

t.test('a position is confirmed only after the member has handled its messages', async (t) => {
  const { link, sender, emitAt } = setUp()
  emitAt(20)
  emitAt(30)
  t.equal(link.position, 30)
  const confirmed = [0, 1, 2].map((handled) => {
    sender.handled = handled
    return link.confirmedPosition
  })
  t.same(confirmed, [10, 20, 30])
})

t.test('the confirmed position advances while the member is always behind', async (t) => {
  const { link, sender, emitAt } = setUp()
  const confirmed = [20, 30, 40, 50, 60].map((position, index) => {
    sender.handled = Math.max(0, index - 1)
    emitAt(position)
    return link.confirmedPosition
  })
  t.same(confirmed, [10, 10, 20, 20, 40])
})
