import { existsSync, readFileSync } from 'node:fs'

/** Returns the CPU seconds of this process, and of its children that have exited. Needs Linux. */
export function readCpuSeconds() {
  if (!existsSync('/proc/self/stat')) return undefined
  // Fields 11 to 14 after the program name are utime, stime, cutime and cstime, in hundredths of a second.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ')
  const sumFrom = (index) => (Number(fields[index]) + Number(fields[index + 1])) / 100
  return { own: sumFrom(11), children: sumFrom(13) }
}
