// Stores documents in a directory that all processes share, as a stand-in for a database.
//
// Each save creates a new file, and then deletes only the files whose edits the new file contains.
// A file never changes, so neither a late save nor a second owner can remove a saved edit. Yjs merges
// all of a document's files when they are loaded.
import { randomUUID } from 'node:crypto'
import { mkdir, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const MAX_LISTINGS = 10

export function fileStore(root, writeMs = 0) {
  async function open(name) {
    const dir = join(root, name)
    await mkdir(dir, { recursive: true, mode: 0o700 })
    const { paths, updates } = await readAll(dir)
    const merged = new Set(paths)
    async function save(update, token) {
      const replaced = [...merged]
      await sleep(writeMs)
      const path = join(dir, `${token}-${randomUUID()}.yjs`)
      await writeAtomically(path, update)
      merged.add(path)
      for (const old of replaced) {
        // If the deletion fails, the file is merged again when the document is next opened.
        merged.delete(old)
        await rm(old, { force: true })
      }
    }
    return { updates, save }
  }
  return { open }
}

async function readAll(dir) {
  for (let listings = 1; ; listings++) {
    const files = (await readdir(dir)).filter((file) => file.endsWith('.yjs'))
    const paths = files.map((file) => join(dir, file))
    try {
      return { paths, updates: await Promise.all(paths.map((path) => readFile(path))) }
    } catch (error) {
      // If a listed file is missing, another owner has just replaced it.
      if (error.code !== 'ENOENT' || listings === MAX_LISTINGS) throw error
    }
  }
}

async function writeAtomically(path, data) {
  try {
    await writeFile(`${path}.tmp`, data, { flush: true, mode: 0o600 })
    await rename(`${path}.tmp`, path)
  } catch (error) {
    await rm(`${path}.tmp`, { force: true })
    throw error
  }
}
