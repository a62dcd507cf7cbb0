import { didYouMean } from '../base/option-validation.js'
import { printable } from '../base/printable.js'
import { GyreError } from '../base/error.js'
import { VERSION } from '../base/version.js'
import { EXIT_USAGE, UsageError, type Terminal } from '../terminal/index.js'
import { agent, AGENT_HELP } from './agent.js'
import { type Commands, completion, COMPLETION_HELP } from './completion.js'
import { doctor, DOCTOR_HELP } from './doctor.js'
import { messageWithFlag } from './flags/flag-errors.js'
import { init, INIT_HELP } from './init.js'
import { keygen, KEYGEN_HELP } from './keygen.js'
import { keys, KEYS_HELP } from './keys.js'
import { EXPLAIN_HELP, explain } from './explain.js'
import { LINKS_HELP, links } from './links.js'
import { STATUS_HELP, status } from './status.js'
import { TOP_HELP, top } from './top.js'
import { helpOf, runAdminCommand, ADMIN_COMMANDS } from './admin/admin-commands.js'
import { monitor, MONITOR_HELP } from './admin/monitor.js'

const HELP = `gyre — leaderless cluster membership and work assignment

To get started, run 'gyre demo --observe' to watch a cluster, or 'gyre init FOLDER' to create a service.

  gyre agent       run one cluster member
  gyre init        create a new service from a template
  gyre demo        run a demo cluster in which one process is killed, one leaves and one joins
  gyre sim         simulate a cluster in virtual time
  gyre doctor      diagnose why a member cannot join
  gyre keygen      generate an encryption key for a cluster
  gyre completion  print a shell completion script
  gyre help        show this overview; 'gyre help COMMAND' shows the help for one command
  gyre version     print the version of gyre

These commands only read from a running member (--member HOST:PORT):

  gyre status                   show the members, rings and problems of a running cluster
  gyre top                      show the cluster's status, refreshed every second
  gyre links                    show which members can reach each other, and by which path
  gyre explain                  explain a member's state (alive, suspect, faulty or left)
  gyre monitor                  print cluster events as they occur
${listAdminCommands({ isReadOnly: true })}

These commands can change the cluster or its data:

  gyre keys                     list or rotate the encryption keys of a running cluster
  gyre entities                 list, inspect, repair, export or import entities
  gyre tasks                    list, pause, limit, retry or cancel the tasks of entities
  gyre queues                   show, retry, replay or discard the jobs of queues
${listAdminCommands({ isReadOnly: false })}

--member accepts a member's cluster port or its admin server. The member must run an admin server (--observe),
except for status, top, links, explain and keys.`

function listAdminCommands(group: { readonly isReadOnly: boolean }): string {
  return Object.entries(ADMIN_COMMANDS)
    .filter(([, { isReadOnly = false }]) => isReadOnly === group.isReadOnly)
    .map(([name, { usage, summary }]) => `  gyre ${`${name} ${usage}`.padEnd(24)} ${summary}`)
    .join('\n')
}

const HELP_HELP = 'gyre help [COMMAND] — list all commands, or show the help for one command'

type Command = Commands[string]

const verbs = Object.keys(ADMIN_COMMANDS).map((name): [string, Command] => {
  return [name, withHelp(helpOf(name), (args, terminal) => runAdminCommand(name, args, terminal))]
})

export const COMMANDS: Commands = {
  agent: withHelp(AGENT_HELP, agent),
  init: withHelp(INIT_HELP, init),
  // The large commands are imported on demand, so that agents start faster.
  demo: async (args, terminal) => {
    const { demo, DEMO_HELP } = await import('./demo/demo.js')
    return withHelp(DEMO_HELP, demo)(args, terminal)
  },
  sim: async (args, terminal) => {
    const { simCommand } = await import('../../sim/command/command.js')
    return simCommand(args, terminal)
  },
  keygen: withHelp(KEYGEN_HELP, keygen),
  status: withHelp(STATUS_HELP, status),
  top: withHelp(TOP_HELP, top),
  links: withHelp(LINKS_HELP, links),
  explain: withHelp(EXPLAIN_HELP, explain),
  doctor: withHelp(DOCTOR_HELP, doctor),
  keys: withHelp(KEYS_HELP, keys),
  monitor: withHelp(MONITOR_HELP, monitor),
  entities: async (args, terminal) => {
    const { entitiesCommand, ENTITIES_HELP } = await import('./admin/entity-commands.js')
    return withHelp(ENTITIES_HELP, entitiesCommand)(args, terminal)
  },
  tasks: async (args, terminal) => {
    const { tasksCommand, TASKS_HELP } = await import('./admin/task-commands.js')
    return withHelp(TASKS_HELP, tasksCommand)(args, terminal)
  },
  queues: async (args, terminal) => {
    const { queuesCommand, QUEUES_HELP } = await import('./admin/queue-commands.js')
    return withHelp(QUEUES_HELP, queuesCommand)(args, terminal)
  },
  ...Object.fromEntries(verbs),
  completion: withHelp(COMPLETION_HELP, (args, terminal) => completion(COMMANDS, args, terminal)),
  help: withHelp(HELP_HELP, showHelp),
  version: withHelp('gyre version — print the version of gyre', printText(VERSION)),
}

/**
 * Commands that the help does not list: aliases, and the member process that `gyre demo` spawns.
 */
const HIDDEN: Commands = {
  '--help': printText(HELP),
  '-h': printText(HELP),
  '--version': printText(VERSION),
  '-v': printText(VERSION),
  'demo-member': async (args, terminal) => {
    const { demoMember } = await import('./demo/member-process.js')
    return demoMember(args, terminal)
  },
}

/**
 * Runs `gyre ARGS…` and resolves with the exit code. An expected error is printed as one line on
 * stderr.
 */
export async function run(args: readonly string[], terminal: Terminal): Promise<number> {
  const [name, ...rest] = args
  try {
    if (name === undefined) return await showHelp([], terminal)
    return await commandNamed(name)(rest, terminal)
  } catch (error) {
    return reportError(error, terminal, Object.hasOwn(COMMANDS, name) ? `${name} --help` : 'help')
  }
}

/**
 * Prints an error and returns the exit code. `help` is the help command to suggest after a usage
 * error.
 */
function reportError(error: unknown, terminal: Terminal, help: string): number {
  if (error instanceof UsageError) {
    terminal.err(`gyre: ${printable(error.message)} (see 'gyre ${help}')`)
    return EXIT_USAGE
  }
  if (!(error instanceof GyreError)) throw error
  const advice = error.endpoint ? ` (see 'gyre doctor --seed ${error.endpoint}')` : ''
  terminal.err(`gyre: ${messageWithFlag(error)} [${error.code}]${advice}`)
  const callersFault = ['BAD_OPTION', 'BAD_ID', 'BAD_ENDPOINT'].includes(error.code)
  return callersFault ? EXIT_USAGE : 1
}

/** Looks up a command. @throws UsageError if there is no command with this name */
function commandNamed(name: string): Command {
  const all = { ...COMMANDS, ...HIDDEN }
  if (Object.hasOwn(all, name)) return all[name]
  throw new UsageError(`unknown command "${name}"${didYouMean(name, Object.keys(COMMANDS))}`)
}

/** Runs `gyre help [COMMAND]`. */
function showHelp(args: readonly string[], terminal: Terminal): Promise<number> {
  const [name, ...rest] = args
  return (name === undefined ? printText(HELP) : commandNamed(name))([...rest, '--help'], terminal)
}

function withHelp(help: string, command: Command): Command {
  return async (args, terminal) => {
    if (!args.includes('--help') && !args.includes('-h')) return command(args, terminal)
    terminal.out(help)
    return 0
  }
}

function printText(text: string): Command {
  return async (_args, terminal) => {
    terminal.out(text)
    return 0
  }
}
