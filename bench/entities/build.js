import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const ENTRY_POINTS = ['.', './entities', './postgres', './redis', './sqlite']

/** Returns the exports that a program with entities needs, from the gyre build in `folder`. */
export async function loadBuild(folder) {
  const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const load = (entry) => import(pathToFileURL(join(folder, exports[entry].default)).href)
  // An earlier release lacks some of the entry points.
  const entries = ENTRY_POINTS.filter((entry) => entry in exports)
  return Object.assign({}, ...(await Promise.all(entries.map(load))))
}
