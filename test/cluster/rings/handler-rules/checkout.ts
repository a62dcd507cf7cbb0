import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

const FOLDERS = ['sim', 'lib/adapters/http', 'lib/adapters/sidecar', 'lib/cache', 'lib/objects']

const load = (folder: string) =>
  import(pathToFileURL(resolve(process.env.GYRE_CHECKOUT ?? '.', folder, 'index.js')).href)

/** The exports of this checkout, or of the checkout that the variable `GYRE_CHECKOUT` names. */
export const gyre = Object.assign({}, ...(await Promise.all(FOLDERS.map(load))))
