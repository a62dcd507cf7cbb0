import t from 'tap'
import '../support/children.js'
import { checkUnpluggedHost } from '../support/unplugged-host.js'
import { checkPartitionHeals } from '../support/network-partition.js'
import { checkPacketLoss } from '../support/packet-loss.js'
import { withoutNamespaces } from '../support/namespace.js'
import { isSoak } from '../support/soak.js'
import { checkInterruptedCaller } from './overlapping-faults/interrupted-caller.js'

// Runs real processes behind a real firewall. `npm test -- networks` uses more members, and makes each
// fault last longer, up to two minutes.

const skip = withoutNamespaces()
const [cutMs, lossyMs, pulledMs] = isSoak ? [60_000, 120_000, 40_000] : [15_000, 20_000, 15_000]
const [splitMembers, lossyMembers] = isSoak ? [16, 32] : [6, 10]

// The short tests mostly wait, so they run at the same time.
t.jobs = isSoak ? 1 : 4

t.test(
  `a cluster that is split in half for ${cutMs / 1_000} s heals automatically`,
  { skip },
  (t) => {
    return checkPartitionHeals(t, splitMembers, cutMs)
  },
)

t.test(
  `no member is declared faulty during ${lossyMs / 1_000} s of 20 % packet loss`,
  { skip },
  (t) => {
    return checkPacketLoss(t, lossyMembers, lossyMs)
  },
)

t.test(
  `16 hosts tolerate a 2 s link outage, and recover from an outage of ${pulledMs / 1_000} s`,
  { skip },
  (t) => checkUnpluggedHost(t, 16, pulledMs),
)

t.test('a cut of 10 s fails no call of a web process, and ends no watcher', { skip }, (t) => {
  return checkInterruptedCaller(t, isSoak ? 5 : 1)
})
