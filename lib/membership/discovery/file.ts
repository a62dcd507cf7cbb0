import { clearTimeout, setTimeout } from 'node:timers'
import { existsSync, type FSWatcher, realpathSync, watch } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { GyreError, describeSystemError } from '../../base/error.js'
import { decodeText } from '../../files/text-decoding.js'
import type { Discovery, Found } from './discovery.js'
import { type Host, parseHost, resolveAll, withDefaultPort } from './dns.js'

/** File changes that occur within this time of each other are reported as one change. */
const DEBOUNCE_MS = 50

/**
 * Creates a discovery source that reads seeds from a file. Each seed is `host:port`, or just a host
 * for port 7946. Seeds are separated by line breaks, spaces or commas, and `#` starts a comment.
 *
 * The file is watched for changes and is read again on every `find`. An unreadable file or an
 * invalid line is reported as a failure, and the valid lines are still used.
 */
export function fileSeeds(path: string): Discovery {
  return {
    async find(): Promise<Found> {
      try {
        const [list, errors] = parse(path, decodeText(await readFile(path)))
        if (list.length + errors.length === 0) {
          errors.push(
            new GyreError(
              'SEED_UNRESOLVED',
              `the seed file ${path} lists no seeds; add one host:port per line`,
            ),
          )
        }
        const { endpoints, failures } = await resolveAll(list)
        return { endpoints, failures: [...errors, ...failures] }
      } catch (cause) {
        const description = `cannot read ${path}: ${describeSystemError(cause)}`
        const error = new GyreError('SEEDS_UNREADABLE', description, { cause })
        return { endpoints: [], failures: [error] }
      }
    },
    watch(changed): () => void {
      let timer: NodeJS.Timeout | undefined
      let watchers: FSWatcher[] = []
      const onChange = (_event: string, name: string | null): void => {
        if (name !== basename(path) && name !== CONFIG_MAP_LINK) return
        clearTimeout(timer)
        timer = setTimeout(() => {
          // Restart the watchers, because a watched folder may itself have been replaced.
          startWatching()
          changed()
        }, DEBOUNCE_MS)
      }
      const startWatching = (): void => {
        for (const watcher of watchers) watcher.close()
        watchers = foldersToWatch(path).flatMap((folder) => {
          try {
            // Watch the real path. If a folder is watched by its Windows short name (such as
            // SHORT~1), a change in that folder crashes the process (libuv issue 5010).
            const whole = realpathSync.native(folder)
            return [watch(whole, { persistent: false }, onChange).on('error', () => {})]
          } catch {
            // The folder does not exist, so there is nothing to watch. `find` reports the missing
            // file.
            return []
          }
        })
      }
      startWatching()
      return () => {
        for (const watcher of watchers) watcher.close()
        clearTimeout(timer)
      }
    },
  }
}

/**
 * The symbolic link in the root of a Kubernetes ConfigMap volume. All files are reached through
 * this link, and Kubernetes replaces it on every update.
 */
const CONFIG_MAP_LINK = '..data'

/**
 * Returns the folders to watch for changes to a file: its own folder and, if the file is in a
 * ConfigMap volume, the root of that volume. A watch on the file itself would stop working when the
 * file is replaced.
 */
function foldersToWatch(path: string): string[] {
  const folders = [dirname(path)]
  for (let folder = dirname(path); dirname(folder) !== folder; folder = dirname(folder)) {
    if (existsSync(join(folder, CONFIG_MAP_LINK))) return [...new Set([...folders, folder])]
  }
  return folders
}

function parse(path: string, text: string): [Host[], GyreError[]] {
  const found: Host[] = []
  const errors: GyreError[] = []
  text.split('\n').forEach((line, i) => {
    const place = `${path}, line ${i + 1}`
    const seeds = line.replace(/#.*/, '').split(/[\s,;]+/)
    for (const seed of seeds.filter((one) => one !== '')) {
      try {
        found.push({ ...parseHost(withDefaultPort(seed)), location: place })
      } catch {
        // Do not include the line's text in the error, because the user may have passed a file of
        // secret keys by mistake.
        errors.push(new GyreError('BAD_ENDPOINT', `${place}: expected host:port`))
      }
    }
  })
  return [found, errors]
}
