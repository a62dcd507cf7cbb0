import t from 'tap'
import { StallTracker } from '../../../lib/cluster/outliers/stall-tracker.js'
import { GyreError } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'

const stall = () => new Promise(() => {})
const failWith = (code) => () => Promise.reject(new GyreError(code, 'the echo has failed'))

/** Lets the connections to one peer stall, and returns the members about which the tracker complains. */
function complaintsWith(echoOfWitness) {
  return simulate({ nodes: 1 }, async (world) => {
    const accused = new Set()
    const tested = new Set()
    const channels = {
      async openPrivate(id) {
        tested.add(id)
        return { ping: async () => true, call: id === 'peer' ? stall : echoOfWitness, close() {} }
      },
    }
    const tracker = new StallTracker(
      {
        id: 'self',
        runtime: (await world.join(0)).ring('clock', { slots: 1 }).peers.clock,
        roster: { get() {}, isLive: () => true, live: () => [{ id: 'peer' }, { id: 'witness' }] },
        messenger: { channels, handlers: { addInternal() {} } },
        notifier: { log() {} },
      },
      { hasCleanProbes: true, reportStalls: (id) => accused.add(id) },
    )
    for (let second = 0; second < 40; second++) {
      channels.onStall('peer')
      tracker.poll()
      await world.sleep(1_000)
    }
    return { tested: [...tested], accused: [...accused] }
  })
}

for (const [title, echo, accused] of [
  ['is blamed if the witness returns the echo', async () => {}, ['peer']],

  ['is not blamed if the echo to the witness stalls too', stall, []],
  ['is not blamed if the echo to the witness is lost', failWith('CALL_LOST'), []],
]) {
  t.test(`a peer whose connections stall ${title}`, async (t) => {
    t.same(await complaintsWith(echo), { tested: ['peer', 'witness'], accused })
  })
}
