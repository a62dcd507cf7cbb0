import { fork } from 'node:child_process'
import type { Test } from 'tap'
import '../../support/children.js'
import { MemberProcess } from '../../support/member-process.js'
import { until } from '../../support/until.js'
import { numbers } from './notebooks.js'

export async function kill(...members: MemberProcess[]): Promise<void> {
  for (const { child } of members) child.kill('SIGKILL')
  await Promise.all(members.map(({ exited }) => exited))
}

/** Starts one process of each build, which join `running`, and waits until all of them own slots. */
export async function startMeters(
  t: Test,
  settings: { readonly server: { system: string; address?: string }; readonly maxWaitMs?: number },
  folders: readonly string[],
  running: readonly MemberProcess[] = [],
): Promise<MemberProcess[]> {
  const members = [...running]
  for (const folder of folders) {
    const seeds = members.length > 0 ? [await members[0].run('endpoint')] : []
    const args = [folder, JSON.stringify({ ...settings, seeds })]
    const child = fork('test/entities/logs/meter-member.js', args, { execArgv: [] })
    const member = new MemberProcess(`member ${members.length}`, child)
    t.teardown(() => kill(member))
    members.push(member)
  }
  for (const member of members) await until(() => member.run('isReady', members.length), 60_000)
  return members
}

/** Makes the calls with the ids from `from` to `to - 1` concurrently, and returns their results. */
export function record(member: MemberProcess, key: string, from: number, to: number) {
  return Promise.all(numbers(from, to).map((id) => member.run('call', key, `id-${id}`, 'record')))
}
