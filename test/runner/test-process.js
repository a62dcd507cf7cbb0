// Runs the files of one job in a process, and reads the results from the TAP output.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { dirname } from 'node:path'
import { isDeterministic } from '../suites.js'
import { ProgressWatch } from './progress-watch.js'
import { COMPILER_FLAGS, SIMULATION_FLAGS } from './v8-flags.js'

const POLL_MS = 5_000
/** On SIGALRM, tap names the unfinished test and the open handles. Windows lacks that signal. */
const TIMEOUT_SIGNAL = process.platform === 'win32' ? 'SIGKILL' : 'SIGALRM'

/** The name and the `ProgressWatch` of each running process. */
const children = new Map()
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    for (const child of children.keys()) child.kill(signal)
    process.kill(process.pid, signal)
  })
}

let reportedCpuSeconds = 0

/** Returns the CPU time of the children that have exited since the last call. Needs Linux. */
function takeCpuSeconds() {
  if (!existsSync('/proc/self/stat')) return undefined
  // Fields 13 and 14 after the program name are cutime and cstime, in hundredths of a second.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ')
  const before = reportedCpuSeconds
  reportedCpuSeconds = (Number(fields[13]) + Number(fields[14])) / 100
  return reportedCpuSeconds - before
}

/** Returns the file to run. For several files, writes a module that imports each after a marker. */
function entryOf({ name, files }) {
  if (files.length === 1) return files[0]
  const entry = `.tap/groups/${name.replaceAll('/', '-')}.js`
  const imports = files.flatMap((file) => [`test/runner/file-marker.js?${file}`, file])
  mkdirSync(dirname(entry), { recursive: true })
  writeFileSync(entry, imports.map((path) => `import '../../${path}'\n`).join(''))
  return entry
}

function flagsOf({ kind, files }) {
  if (isDeterministic(kind)) return SIMULATION_FLAGS
  // Load-sensitive tests and the release check keep the defaults that a user's process has.
  return kind === 'real' && !files[0].includes('.release.') ? COMPILER_FLAGS : []
}

function environmentOf({ name, env }) {
  // tap's own timeout would limit the whole process, however well its tests progress.
  const all = { ...process.env, ...env, TAP_TIMEOUT: '0' }
  // Reading extra certificates doubles the start-up time of Node.js, and the tests start about a thousand
  // processes. Only the tests of the package and of the site download anything.
  if (!/^test\/(package|site)\b/.test(name)) delete all.NODE_EXTRA_CA_CERTS
  return all
}

/** Divides the time of a process between its files, in proportion to the real time of their tests. */
function secondsByFile(output, totalSeconds) {
  const sections = output.split(/^# file: /m).slice(1)
  const testMs = sections.map((section) => {
    const times = [...section.matchAll(/^(?:not )?ok .* # time=([\d.]+)ms$/gm)]
    return times.reduce((sum, [, ms]) => sum + Number(ms), 1)
  })
  const totalMs = testMs.reduce((sum, ms) => sum + ms, 0)
  return sections.map((section, at) => {
    const file = section.slice(0, section.indexOf('\n'))
    return { file, seconds: (totalSeconds * testMs[at]) / totalMs }
  })
}

/** Counts the assertions. A process that crashed or that tested nothing has at least one failure. */
function countsOf(output, status) {
  const totals = output.match(/^# \{ total: .*$/gm)?.at(-1) ?? ''
  const count = (name) => Number(new RegExp(`${name}: (\\d+)`).exec(totals)?.[1] ?? 0)
  const [passed, skipped] = [count('pass'), count('skip')]
  const isBroken = status !== 0 || passed + skipped === 0
  return { passed, skipped, failed: Math.max(count('fail'), isBroken ? 1 : 0) }
}

/** Waits for a process to exit, and terminates the process if its tests stop progressing. */
async function supervise(child, { name, timeoutSeconds }, log) {
  const watch = new ProgressWatch(log, timeoutSeconds * 1_000)
  let hasTimedOut = false
  const timer = setInterval(() => {
    // A process in an endless loop cannot handle the first signal.
    if (hasTimedOut) child.kill('SIGKILL')
    else if (watch.poll()) {
      hasTimedOut = true
      child.kill(TIMEOUT_SIGNAL)
    }
  }, POLL_MS)
  children.set(child, { name, watch })
  const [code, signal] = await once(child, 'exit')
  children.delete(child)
  clearInterval(timer)
  return { code, signal, hasTimedOut }
}

/** Lists the running processes, each with the number of assertions that it has made. */
export function describeProgress() {
  const describe = ({ name, watch }) => `${name} (${watch.assertions} assertions)`
  return Array.from(children.values(), describe).join(', ')
}

export async function runTestProcess(job, isBackground) {
  const log = `.tap/logs/${job.name}.tap`
  mkdirSync(dirname(log), { recursive: true })
  // With a pipe instead of a file, a leaked grandchild could keep the job from finishing.
  const descriptor = openSync(log, 'w')
  const startMs = performance.now()
  const args = [...flagsOf(job), '--import=./test/typescript.mjs', entryOf(job)]
  const child = spawn(process.execPath, args, {
    env: environmentOf(job),
    stdio: ['ignore', descriptor, descriptor],
  })
  closeSync(descriptor)
  if (isBackground) setPriority(child.pid, constants.priority.PRIORITY_LOW)
  const { code, signal, hasTimedOut } = await supervise(child, job, log)
  const output = readFileSync(log, 'utf8')
  const [seconds, cpuSeconds] = [(performance.now() - startMs) / 1_000, takeCpuSeconds()]
  return {
    ...countsOf(output, hasTimedOut ? 1 : code),
    hasTimedOut,
    status: signal ?? code,
    seconds,
    cpuSeconds,
    parts: secondsByFile(output, cpuSeconds ?? seconds),
    output,
    log,
  }
}
