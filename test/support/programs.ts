import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/** Finds a program in the directory `GYRE_TOOLS` or on the `PATH`, or explains how to install it. */
export function programNamed(name: string): string {
  const { GYRE_TOOLS = '', PATH = '' } = process.env
  const folders = [GYRE_TOOLS, ...PATH.split(delimiter)].filter((folder) => folder !== '')
  const found = folders.map((folder) => join(folder, name)).find((path) => existsSync(path))
  if (found !== undefined) return found
  throw new Error(
    `cannot run this check, because ${name} is not installed; run 'micromamba create -p DIR -c conda-forge kubernetes-server etcd docker-compose', and then add DIR/bin to the PATH or set GYRE_TOOLS to it`,
  )
}
