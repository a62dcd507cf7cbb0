import type { Check } from './check.js'

export const counterCheck: Check = {
  name: 'S26',
  says: 'a member counts each datagram that it sends, with its bytes',
  frequency: 'packet',
  start({ world, report }) {
    const datagrams = new Float64Array(world.nodes)
    const bytes = new Float64Array(world.nodes)
    return {
      booted(index) {
        datagrams[index] = bytes[index] = 0
      },
      sent({ source, target, length }) {
        datagrams[source]++
        bytes[source] += length
        const { counters } = world.engine(source)
        // The engine's counters may be higher than the totals here, because they include datagrams
        // sent to addresses at which there is no node.
        if (counters.datagramsSent >= datagrams[source] && counters.bytesSent >= bytes[source])
          return
        const counted = `${counters.datagramsSent} datagrams with ${counters.bytesSent} bytes`
        const actual = `${datagrams[source]} with ${bytes[source]}`
        report('S26', source, target, `counted ${counted}, and sent ${actual}`)
      },
    }
  },
}
