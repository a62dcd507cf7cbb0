import { type Runtime, waitAtMost } from '../../runtime/index.js'
import { KIND, type RpcChannel } from '../messages/rpc-channel.js'

/** The internal topic whose response repeats the request. */
export const ECHO_TOPIC = 'echo'
/** A message of this size needs a full packet, even with jumbo frames. */
export const ECHO_BYTES = 9_216
/**
 * An echo has stalled once this many pings have overtaken it. Pings are counted instead of time,
 * because a pause, a blocked event loop or a full queue delays the pings as well.
 */
const PINGS = { count: 12, intervalMs: 500 }
/** The echo is sent only after this many pings, because a lossy path would keep retransmitting it. */
const LEADING_PINGS = 6
const TIMEOUT_MS = 60_000

export type EchoResult = 'passed' | 'stalled' | 'unknown'

/**
 * Tests whether a path loses large packets although it carries small ones. The echo and the pings each
 * get a new connection, so that neither waits behind other data.
 */
export async function testEcho(
  runtime: Runtime,
  connect: () => Promise<RpcChannel>,
  body: Uint8Array,
): Promise<EchoResult> {
  const large = await connect().catch(() => undefined)
  if (large === undefined) return 'unknown'
  if (!(await carriesPings(large))) {
    large.close()
    return 'unknown'
  }
  let small: RpcChannel | undefined
  let result: EchoResult | undefined
  const call = { kind: KIND.internal, topic: ECHO_TOPIC, body, signal: undefined }
  const echo = large.call({ ...call, timeoutMs: TIMEOUT_MS }).then(
    () => (result = 'passed'),
    () => (result = 'unknown'),
  )
  for (let pings = 0; pings < PINGS.count; pings++) {
    await waitAtMost(runtime, PINGS.intervalMs, echo)
    if (result !== undefined) break
    small ??= await connect().catch(() => undefined)
    if (await small?.ping()) continue
    result ??= 'unknown'
    break
  }
  large.close()
  small?.close()
  return result ?? 'stalled'
}

async function carriesPings(channel: RpcChannel): Promise<boolean> {
  for (let pings = 0; pings < LEADING_PINGS; pings++) if (!(await channel.ping())) return false
  return true
}
