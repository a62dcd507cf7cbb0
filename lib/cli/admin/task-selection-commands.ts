import { type TaskEndpoint, type TaskListOptions, listTasks } from '../../entities/index.js'
import { formatDuration } from '../../terminal/index.js'
import type { AdminClient } from './admin-client.js'
import type { Subcommand, SubcommandContext } from './subcommands.js'

const TEXT = { type: 'string' } as const
export const SELECTION_FLAGS: Readonly<
  Record<'name' | 'group' | 'prefix' | 'status', typeof TEXT>
> = {
  name: TEXT,
  group: TEXT,
  prefix: TEXT,
  status: TEXT,
}

type Context = SubcommandContext<typeof SELECTION_FLAGS>

/** The subcommands of `gyre tasks` that work on stored tasks. */
export const SELECTION_COMMANDS: Readonly<Record<string, Subcommand<typeof SELECTION_FLAGS>>> = {
  list: { usage: 'TYPE', flags: ['name', 'group', 'prefix', 'status'], run: list },
}

async function list({ admin, flags, print }: Context, [type]: readonly string[]): Promise<void> {
  const { name, group, prefix, status } = flags
  const options = { name, group, prefix, status } as TaskListOptions
  for await (const task of listTasks(endpointOf(admin, type), options)) {
    const age = formatDuration(Math.max(0, Date.now() - task.since))
    print(task, [[task.key, task.name, task.status, age].join('  ')])
  }
}

function endpointOf(admin: AdminClient, type: string): TaskEndpoint {
  return {
    page(options, cursor) {
      const given = Object.entries({ type, ...options, cursor }).filter(
        ([, one]) => one !== undefined,
      )
      return admin.get(
        `tasks/list?${new URLSearchParams(given as [string, string][])}`,
      ) as Promise<never>
    },
  }
}
