// The service loads this file by a computed name. Each step depends on the runner's sandbox.
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'

function ownFile(): string {
  const { prepareStackTrace } = Error
  Error.prepareStackTrace = (_error, [site]) => site.getFileName()
  const { stack } = new Error('call site')
  Error.prepareStackTrace = prepareStackTrace
  return String(stack)
}

export async function report(): Promise<string> {
  const compressed = await promisify(gzip)(await readFile(ownFile()))
  const digest = await crypto.subtle.digest('SHA-256', compressed)
  return `${digest.byteLength} bytes`
}
