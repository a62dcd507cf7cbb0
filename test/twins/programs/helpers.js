export const HOUR_MS = 3_600_000

export const range = (length) => Array.from({ length }, (_, index) => index)

export const encode = (value) => Buffer.from(JSON.stringify(value))
export const decode = (bytes) => JSON.parse(Buffer.from(bytes))

/** Waits in virtual time, because the simulator replaces the global timers. */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

const ignore = () => {}

/** Starts a member that logs nothing, and counts its faults. */
export async function join(world, index, recorder, options) {
  const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore }
  const cluster = await world.join(index, { joinTimeoutMs: 120_000, logger, ...options })
  cluster.on('fault', ({ code }) => recorder.add(`faults ${code}`))
  return cluster
}
