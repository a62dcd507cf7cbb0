import { clearTimeout, setTimeout } from 'node:timers'
import { existsSync, type FSWatcher, realpathSync, watch } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { GyreError, describeSystemError } from '../base/error.js'
import { decodeTextFile } from '../base/utf8.js'
import type { Discovery, Found } from './discovery.js'
import { type Host, parseHost, resolveAll, withDefaultPort } from './dns.js'

/** Debounce: changes of the file that come within this time count as one. */
const DEBOUNCE_MS = 50

/**
 * Seeds from a file: `host:port`, or a host alone, for port 7946; one a line, or several with spaces or
 * commas between them. Comments begin with #.
 * The file is watched, and read anew for each `find`. If it cannot be read, or a line is not a seed, that
 * is reported as a failure; the other lines are used.
 */
export function fileSeeds(path: string): Discovery {
  return {
    async find(): Promise<Found> {
      try {
        const [list, errors] = parse(path, decodeTextFile(await readFile(path)))
        if (list.length + errors.length === 0) {
          errors.push(new GyreError('SEED_UNRESOLVED', `the seed file ${path} lists no seeds`))
        }
        const { endpoints, failures } = await resolveAll(list)
        return { endpoints, failures: [...errors, ...failures] }
      } catch (cause) {
        const sentence = `cannot read ${path}: ${describeSystemError(cause)}`
        const error = new GyreError('SEEDS_UNREADABLE', sentence, { cause })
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
          // What was watched may have been replaced as a whole.
          startWatching()
          changed()
        }, DEBOUNCE_MS)
      }
      const startWatching = (): void => {
        for (const watcher of watchers) watcher.close()
        watchers = foldersToWatch(path).flatMap((folder) => {
          try {
            // A change below a short name of Windows (SHORT~1) would end the process: libuv, issue 5010.
            const whole = realpathSync.native(folder)
            return [watch(whole, { persistent: false }, onChange).on('error', () => {})]
          } catch {
            // If there is no such directory there is no file either, and `find` reports that.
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
 * A link in the root of a ConfigMap's volume, which Kubernetes replaces with each change: all files lie
 * behind it.
 */
const CONFIG_MAP_LINK = '..data'

/**
 * Finds the folders to watch for changes of a file: its own, since a watch on the file itself would end when
 * the file is replaced, and those above it as far as the volume of a ConfigMap.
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
        // Not the line itself: it may be another file, with a key in it.
        errors.push(new GyreError('BAD_ENDPOINT', `${place}: expected host:port`))
      }
    }
  })
  return [found, errors]
}
