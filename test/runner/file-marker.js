// Marks where the tests of a file start in the output of a process that runs several files. The
// query of this module's URL is the file's path.
import t from 'tap'
import { readCpuSeconds } from './cpu-time.js'

const file = new URL(import.meta.url).search.slice(1)
t.comment(`file: ${file}`)
// The callback runs when the tests of the earlier files have finished.
void t.waitOn(Promise.resolve(), () => {
  const cpu = readCpuSeconds()
  const seconds = cpu === undefined ? performance.now() / 1_000 : cpu.own + cpu.children
  t.comment(`started ${file} after ${seconds} s`)
})
