import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'

const LOAD_TIMEOUT_MS = 60_000
const RETRY_MS = 5_000

/** Loads the list from a file or a URL, with one target on each line. Retries until it succeeds. */
export async function loadTargets(source: string): Promise<Set<string>> {
  for (;;) {
    try {
      const lines = (await read(source)).split('\n').map((line) => line.trim())
      return new Set(lines.filter((line) => line !== '' && !line.startsWith('#')))
    } catch (error) {
      console.error(`cannot load the list of targets, and will retry: ${String(error)}`)
      await sleep(RETRY_MS)
    }
  }
}

async function read(source: string): Promise<string> {
  if (!/^https?:/.test(source)) return readFile(source, 'utf8')
  const response = await fetch(source, { signal: AbortSignal.timeout(LOAD_TIMEOUT_MS) })
  const text = await response.text()
  if (!response.ok) throw new Error(`the response has the status ${response.status}`)
  return text
}
