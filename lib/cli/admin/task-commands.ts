import type { Terminal } from '../../terminal/index.js'
import { CONNECTION_HELP } from './admin-client.js'
import { runSubcommand } from './subcommands.js'
import { SELECTION_COMMANDS, SELECTION_FLAGS } from './task-selection-commands.js'

export const TASKS_HELP: string = `gyre tasks — operate on the tasks of an entity type in a running cluster

  gyre tasks list TYPE     Print the tasks, one per line.

${CONNECTION_HELP}
  --token-file FILE     File with the admin token. Required.
  --name NAME           Select only the tasks with this name.
  --group GROUP         Select only the tasks of this group.
  --prefix TEXT         Select only the tasks whose key starts with this text (list).
  --status STATUS       Select only "waiting", "running", "ending" or "failed" tasks (list).
  --json                Print JSON instead of text, with one object per line.`

/** Runs `gyre tasks` and resolves with the exit code. */
export function tasksCommand(args: readonly string[], terminal: Terminal): Promise<number> {
  const flags = { ...SELECTION_FLAGS }
  const subcommands = { ...SELECTION_COMMANDS }
  return runSubcommand<typeof flags>({ name: 'tasks', flags, subcommands }, args, terminal)
}
