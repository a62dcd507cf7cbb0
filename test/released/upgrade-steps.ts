import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

// Edits the programs of the previous release as the changelog instructs their owners to.

/** Matches the start of a call of `entities()`, up to its options or its closing parenthesis. */
const REGISTRATION = /\bentities\(cluster, '\w+', \w+(?:\)|, \{(?![^}]*\b(?:store|host)\b))/g
const IMPORT = /^import \{ ((?:(?!memoryStore).)*\bentities\b(?:(?!memoryStore).)*) \} from/gm

/** Passes `memoryStore()` wherever a host names no store. */
function nameStores(code: string): string {
  const edited = code
    .replaceAll(REGISTRATION, (call) => {
      const store = 'store: memoryStore()'
      return call.endsWith(')') ? `${call.slice(0, -1)}, { ${store} })` : `${call} ${store},`
    })
    .replace('database === undefined ? undefined :', 'database === undefined ? memoryStore() :')
  return edited === code ? code : edited.replaceAll(IMPORT, 'import { $1, memoryStore } from')
}

/** The exhaustive searches run in a clone. */
function searchInClone(code: string): string {
  return code.replaceAll('gyre sim explore', 'npm run sim -- explore')
}

/** Declares the rooms of `entitySockets` public. */
function addAuthorize(code: string): string {
  return code.replaceAll(
    /\bentitySockets\(\w+, \{(?![^}]*\bauthorize\b)/g,
    '$& authorize: () => true,',
  )
}

/** Replaces node-cron and its coordinator in the guide to background jobs. */
function useSchedule(code: string): string {
  return code.replace(
    /import \{ schedule \} from 'node-cron'[^`]*?schedule\(('.+'), (\w+), options\)/,
    `import { schedule } from 'gyre/cron'
import { memoryStore } from 'gyre/entities'

schedule(cluster, 'report', $1, $2, { store: memoryStore() })`,
  )
}

const STEPS: readonly ((code: string) => string)[] = [
  searchInClone,
  nameStores,
  addAuthorize,
  useSchedule,
]

/** Applies the steps to the documents and the examples in a copy of the release. */
export function applyUpgradeSteps(folder: string): void {
  for (const part of ['docs', 'examples']) {
    for (const name of readdirSync(join(folder, part), { recursive: true }) as string[]) {
      if (!/\.(md|js|ts)$/.test(name)) continue
      const file = join(folder, part, name)
      const original = readFileSync(file, 'utf8')
      writeFileSync(
        file,
        STEPS.reduce((code, step) => step(code), original),
      )
    }
  }
}
