export async function post({ env, signal }, { id, body }) {
  const timeout = AbortSignal.timeout(10_000)
  try {
    const response = await fetch(env.receiver, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'webhook-id': id },
      body,
      redirect: 'manual',
      signal: AbortSignal.any([signal, timeout]),
    })
    await response.body?.cancel()
    return { status: response.status, retryAfter: response.headers.get('retry-after') }
  } catch (error) {
    // The tenant can read the result, and the error's message can contain internal addresses.
    return { error: timeout.aborted ? 'timeout' : (error.cause?.code ?? 'failed') }
  }
}

export const isDelivered = ({ status }) => status >= 200 && status < 300

export function retryTime({ status, retryAfter }, attempts) {
  const isTemporary = status === undefined || status === 408 || status === 429 || status >= 500
  if (!isTemporary || attempts >= 15) return undefined
  const backoffMs = 2 ** attempts * 500 * (1 + Math.random())
  const requestedMs = retryAfter * 1_000 || Date.parse(retryAfter) - Date.now() || 0
  return Date.now() + Math.min(Math.max(backoffMs, requestedMs), 86_400_000)
}
