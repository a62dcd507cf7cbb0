import { jsonLine, printable } from '../../base/printable.js'
import type { SeenPacket } from '../../cluster/index.js'
import { parseFlags, type Terminal } from '../../terminal/index.js'
import { connectToAdmin } from './admin-client.js'
import { COMMON_FLAGS, COMMON_HELP } from './admin-commands.js'

export const MONITOR_HELP: string = `gyre monitor — print cluster events as they occur, until you press Ctrl-C

  --packets             Also decode and print the packets that the member sends and receives (at most
                        100 per second).
${COMMON_HELP}`

/** Runs `gyre monitor` and resolves with the exit code. */
export async function monitor(args: readonly string[], terminal: Terminal): Promise<number> {
  const flags = { ...COMMON_FLAGS, packets: { type: 'boolean', default: false } } as const
  const values = parseFlags(args, flags)
  const page = connectToAdmin(values, terminal)
  const path = values.packets ? 'events?packets' : 'events'
  await page.events(path, terminal.interrupted, (event, data) => {
    const { at, by, ...rest } = JSON.parse(data) as Record<string, string>
    if (values.json) return terminal.out(jsonLine({ event, at, by, ...rest }))
    const details = Object.entries(rest).map(([name, value]) => `${name} ${value}`)
    const isPacket = event === 'packet'
    const line = isPacket ? packetLine(rest as never) : `${event}: ${details.join(', ')}`
    terminal.out(printable(`${at.slice(11, 23)} ${by} ${line}`))
  })
  return 0
}

/**
 * Formats a packet as one line, such as `→ 10.0.0.5:7946 ping 17 of api-2, 48 bytes; api-3 suspect
 * (12)`.
 */
function packetLine(packet: SeenPacket): string {
  const { sent, peer, kind, sequence, target, about, bytes, news, skipped } = packet
  const words = [sent ? '→' : '←', peer, kind, sequence, target && `of ${target}`, about]
  const line = `${words.filter((word) => word !== undefined).join(' ')}, ${bytes} bytes`
  const items = news.map(({ member, state, incarnation }) => `${member} ${state} (${incarnation})`)
  const left = skipped > 0 ? [`${skipped} earlier packets omitted`] : []
  return [line, ...items, ...left].join('; ')
}
