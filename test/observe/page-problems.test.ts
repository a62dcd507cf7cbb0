import t from 'tap'
import { withPeerTroubles } from '../../page/peers.ts'

t.test('the variants of one problem do not push another problem off the page', async (t) => {
  const problem = (code, message, urgent) => ({ code, message, urgent, members: [], sinceMs: 0 })
  const [self, ...peers]: any[] = Array.from({ length: 8 }, (_, at) => {
    const troubles = [problem('SLOTS_WAITING', `2 slots are waiting for member ${at}`, true)]
    if (at === 6) troubles.push(problem('WORKERS_FAILING', '2 workers keep failing', false))
    if (at === 7) troubles.push(problem('DATABASE_UNREACHABLE', 'the database is down', true))
    return { id: `m${at}`, troubles }
  })
  t.same(
    withPeerTroubles(self, peers, []).troubles.map(({ code }) => code),
    ['SLOTS_WAITING', 'DATABASE_UNREACHABLE', 'WORKERS_FAILING', ...Array(7).fill('SLOTS_WAITING')],
  )
})
