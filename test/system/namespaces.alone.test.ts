import t from 'tap'
import '../support/children.js'
import { checkUnpluggedHost } from '../support/unplugged-host.js'
import { checkPartitionHeals } from '../support/network-partition.js'
import { checkPacketLoss } from '../support/packet-loss.js'
import { withoutNamespaces } from '../support/namespace.js'

// Runs real processes behind a real firewall. `npm run test:networks` makes each fault last longer,
// up to two minutes.

const skip = withoutNamespaces()
const [cutMs, lossyMs, pulledMs] =
  process.env.NETWORKS === 'slow' ? [60_000, 120_000, 40_000] : [15_000, 20_000, 15_000]

t.test(
  `a cluster that is split in half for ${cutMs / 1_000} s heals automatically`,
  { skip },
  (t) => {
    return checkPartitionHeals(t, 16, cutMs)
  },
)

t.test(
  `no member is declared faulty during ${lossyMs / 1_000} s of 20 % packet loss`,
  { skip },
  (t) => {
    return checkPacketLoss(t, 32, lossyMs)
  },
)

t.test(
  `16 hosts tolerate a 2 s link outage, and recover from an outage of ${pulledMs / 1_000} s`,
  { skip },
  (t) => checkUnpluggedHost(t, 16, pulledMs),
)
