// The part of the entities benchmark that counts the rows that are read while many tasks wait.
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { baselineFolder } from '../baseline.js'
import { formatNumber, table } from '../report.js'
import { CURRENT_BUILD } from './build.js'
import { withServers } from './servers.js'

/** The last release whose polls list every waiting task. */
const RELEASE = '34b5332'
const MAX_RATIO = 0.1
const MEMBER = fileURLToPath(new URL('waiting-member.js', import.meta.url))

const rowsOf = ({ listed, loaded, compared }) => listed + loaded + compared
const ratioOf = ({ current, earlier }) => rowsOf(current) / rowsOf(earlier)

function countRows(folder, store, tasks) {
  return withServers([store], async ([server]) => {
    if (server === undefined) throw new Error(`the server of the store "${store}" is not installed`)
    const args = [MEMBER, JSON.stringify({ ...server, folder, tasks })]
    return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
  })
}

/** Both builds run at the same time, because load can only lower the counts of the earlier release. */
export async function measureWaiting({ stores, waitingTasks: tasks }) {
  const folders = [CURRENT_BUILD, baselineFolder(RELEASE)]
  const results = {}
  for (const store of stores) {
    const [current, earlier] = await Promise.all(folders.map((one) => countRows(one, store, tasks)))
    results[store] = { current, earlier }
  }
  if (Object.values(results).every((one) => ratioOf(one) <= MAX_RATIO))
    return { tasks, stores: results }
  throw new Error(`waiting tasks cost too many rows: ${JSON.stringify(results)}`)
}

export function describeWaiting({ tasks, stores }) {
  const counts = ({ listed, loaded, compared }) =>
    [listed, loaded, compared].map((one) => formatNumber(one)).join(' / ')
  return table(
    `Rows listed / loaded / compared in a minute, with ${formatNumber(tasks)} waiting tasks`,
    [
      ['Store', 'This build', RELEASE, 'Ratio'],
      ...Object.entries(stores).map(([store, one]) => [
        store,
        counts(one.current),
        one.earlier ? counts(one.earlier) : '–',
        formatNumber(one.earlier && ratioOf(one), 3),
      ]),
    ],
  )
}
