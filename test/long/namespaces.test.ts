import t from 'tap'
import '../base/children.js'
import { cables } from '../net/unplugged-host.js'
import { halves } from '../net/network-partition.js'
import { lossy } from '../net/packet-loss.js'
import { withoutNamespaces } from '../net/namespace.js'

// Real processes behind a real firewall. `npm run test:networks` has each fault last for minutes.

const skip = withoutNamespaces()
const [cutMs, lossyMs, pulledMs] =
  process.env.NETWORKS === 'slow' ? [60_000, 120_000, 40_000] : [15_000, 20_000, 15_000]

t.test(`half against half, cut for ${cutMs / 1_000} s, heals by itself`, { skip }, (t) => {
  return halves(t, 16, cutMs)
})

t.test(`20 % of all packets lost for ${lossyMs / 1_000} s: none is called dead`, { skip }, (t) => {
  return lossy(t, 32, lossyMs)
})

t.test(
  `16 hosts on a switch, and a cable is pulled for 2 s, then for ${pulledMs / 1_000} s`,
  { skip },
  (t) => cables(t, 16, pulledMs),
)
