import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const ENTRY_POINTS = ['.', './entities', './postgres', './redis']

/** Returns the exports that a program with entities needs, from the gyre build in `folder`. */
export async function loadBuild(folder) {
  const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const load = (entry) => import(pathToFileURL(join(folder, exports[entry].default)).href)
  return Object.assign({}, ...(await Promise.all(ENTRY_POINTS.map(load))))
}
