export async function post(url, body, { id, signal }) {
  const headers = { 'content-type': 'application/json', 'webhook-id': id }
  const response = await fetch(url, { method: 'POST', headers, body, redirect: 'manual', signal })
  await response.body?.cancel()
  if (response.ok) return
  const details = { status: response.status, retryAfter: response.headers.get('retry-after') }
  throw Object.assign(new Error(`the receiver responded with ${response.status}`), details)
}

export function retry({ status = 500, retryAfter }) {
  if (status < 500 && status !== 408 && status !== 429) return false
  return retryAfter * 1_000 || Date.parse(retryAfter) - Date.now()
}
