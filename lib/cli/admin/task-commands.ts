import type { Terminal } from '../../terminal/index.js'
import { CONNECTION_HELP } from './admin-client.js'
import { runSubcommand } from './subcommands.js'
import { RULE_COMMANDS, RULE_FLAGS } from './task-rule-commands.js'
import { SELECTION_COMMANDS, SELECTION_FLAGS } from './task-selection-commands.js'

export const TASKS_HELP: string = `gyre tasks — operate on the tasks of an entity type in a running cluster

  gyre tasks list TYPE     Print the waiting, running and kept failed tasks, one per line.
  gyre tasks pause TYPE    Keep tasks from starting. Running tasks finish.
  gyre tasks resume TYPE   End the pause that has the same --name and --group.
  gyre tasks limit TYPE    Limit the running tasks, or their rate of starts, in the whole cluster.
  gyre tasks retry TYPE    Start the kept failed tasks again.
  gyre tasks cancel TYPE   End the waiting and running tasks as "stopped", through their callbacks.

${CONNECTION_HELP}
  --token-file FILE     File with the admin token. Required.
  --name NAME           Select only the tasks with this name.
  --allow-unknown-name  Accept an undeclared name, or a group without tasks (pause, limit).
  --group GROUP         Select only the tasks of this group.
  --reason TEXT         Explain the rule in the status (pause, limit).
  --running COUNT       Maximum number of running tasks, "unlimited" or "default" (limit).
  --rate RATE           Maximum rate, as in 10/s, 100/min or 5/h, "unlimited" or "default" (limit).
  --prefix TEXT         Select only the tasks whose key starts with this text (list, retry, cancel).
  --status STATUS       Select only "waiting", "running", "active" (both), "ending" or "failed" tasks (list).
  --dry-run             Only count the selected tasks (retry, cancel).
  --json                Print JSON instead of text, with one object per line.

'pause', 'resume' and 'limit' print all rules of the type. If a host has not confirmed the change, they
name that host and exit with 1, although the change is stored. 'pause' and 'limit' also do so if the
group has no tasks, because it is then probably misspelt.

It is safe to repeat an interrupted 'retry' or 'cancel'. Both exit with 1 if a selected task might not
have changed, and 'cancel' also does so if a callback has not been committed. They and 'list' fail
if no task has the given name, and the class does not declare that name either.`

/** Runs `gyre tasks` and resolves with the exit code. */
export function tasksCommand(args: readonly string[], terminal: Terminal): Promise<number> {
  const flags = { ...SELECTION_FLAGS, ...RULE_FLAGS }
  const subcommands = { ...SELECTION_COMMANDS, ...RULE_COMMANDS }
  return runSubcommand<typeof flags>({ name: 'tasks', flags, subcommands }, args, terminal)
}
