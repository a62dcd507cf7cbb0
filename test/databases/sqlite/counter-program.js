// One member of damaged-files.real.test.ts. It runs the given steps, prints their results, and is killed.
//
//     node counter-program.js DRIVER FILE STEP...
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync, writeSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { joinCluster } from 'gyre'
import { Entity, entities } from 'gyre/entities'
import { sqliteStore } from 'gyre/sqlite'

class Counter extends Entity {
  state = 0
  add(amount) {
    return (this.state += amount)
  }
}

const [driver, file, ...steps] = process.argv.slice(2)
const module = createRequire(import.meta.url)(driver)
const database = new (module.DatabaseSync ?? module.Database ?? module)(file)
const cluster = await joinCluster({ bind: '127.0.0.1:0' })
const fault = new Promise((resolve) => cluster.on('fault', ({ message }) => resolve(message)))
const counter = entities(cluster, 'counters', Counter, { store: sqliteStore(database) }).get('a')

const BACK_UP = `
  const database = new (require('node:sqlite').DatabaseSync)(process.argv[1])
  database.prepare('vacuum into ?').run(process.argv[1] + '.backup')
  database.close()`

const STEPS = {
  read: () => counter.add(0),
  add: () => counter.add(1),
  addOrFault: () => Promise.race([counter.add(1), fault]),
  freeSpace: () => rmSync(join(file, '../log')),
  readFiles: () => void ['', '-wal', '-shm'].map((suffix) => readFileSync(file + suffix)),
  backUp: () => void execFileSync(process.execPath, ['--eval', BACK_UP, file]),
  close: () => void database.close(),
}
for (const step of steps) {
  const result = await STEPS[step]()
  if (result !== undefined) writeSync(1, `${result}\n`)
}
process.kill(process.pid, 'SIGKILL')
