import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { isTarget } from './job.js'

const LOAD_TIMEOUT_MS = 60_000
const RETRY_MS = 5_000

/** Loads the list from a file or a URL, with one target on each line. Retries until it succeeds. */
export async function loadTargets(source: string): Promise<Set<string>> {
  for (;;) {
    try {
      const lines = (await read(source)).split('\n').map((line) => line.trim())
      const targets = lines.filter((line) => line !== '' && !line.startsWith('#'))
      const invalid = targets.find((line) => !isTarget(line))
      if (invalid !== undefined) throw new Error(`"${invalid.slice(0, 80)}" is not a target`)
      if (targets.length === 0) throw new Error('the list is empty')
      return new Set(targets)
    } catch (error) {
      console.error(`cannot load the list of --targets: ${(error as Error).cause ?? error}`)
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
