import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

const FOLDERS = [
  'sim',
  'lib/adapters/http',
  'lib/adapters/sidecar',
  'lib/cache',
  'lib/objects',
  'lib/objects/stored',
]

/** An earlier release may lack a folder. */
function load(folder: string) {
  const path = resolve(process.env.GYRE_CHECKOUT ?? '.', folder)
  return existsSync(path) ? import(pathToFileURL(resolve(path, 'index.js')).href) : {}
}

/** The exports of this checkout, or of the checkout that the variable `GYRE_CHECKOUT` names. */
export const gyre = Object.assign({}, ...(await Promise.all(FOLDERS.map(load))))
