import { createRequire } from 'node:module'
import { didYouMean } from '../base/option-validation.js'
import { GyreError } from '../base/error.js'
import { EXIT_USAGE, UsageError, type Terminal } from '../terminal/index.js'
import { agent, AGENT_HELP } from './agent.js'
import { type Commands, completion, COMPLETION_HELP } from './completion.js'
import { demo, DEMO_HELP } from './demo/demo.js'
import { demoMember } from './demo/member-process.js'
import { doctor, DOCTOR_HELP } from './doctor.js'
import { messageWithFlag } from './flag-errors.js'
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

New here? 'gyre demo --observe' shows a cluster at work, and 'gyre init FOLDER' begins a service of your own.

  gyre agent       run one member
  gyre init        begin a service of your own
  gyre demo        watch a cluster of processes live through a kill, a leave and a join
  gyre sim         run a cluster in virtual time
  gyre doctor      find out why a member does not join
  gyre keygen      print a new key for a cluster
  gyre completion  have your shell complete these commands
  gyre help        this page; 'gyre COMMAND --help' has more
  gyre version

Any member can be asked over its own port (--member HOST:PORT), or over its page:

  gyre status      show the members and rings of a running cluster
  gyre top         the same, live
  gyre links       show which members reach each other, and how
  gyre explain     show why a member is alive, suspect, faulty or left
  gyre keys        change the key of a running cluster

Members that serve a page (--observe) can be asked there (--member, with the page's port):

  gyre monitor${' '.repeat(18)}what happens, as it happens
${Object.entries(ADMIN_COMMANDS)
  .map(
    ([name, { usage: takes, summary: says }]) => `  gyre ${`${name} ${takes}`.padEnd(24)} ${says}`,
  )
  .join('\n')}`

type Command = Commands[string]

const verbs = Object.keys(ADMIN_COMMANDS).map((name): [string, Command] => {
  return [name, withHelp(helpOf(name), (args, terminal) => runAdminCommand(name, args, terminal))]
})

const COMMANDS: Commands = {
  agent: withHelp(AGENT_HELP, agent),
  init: withHelp(INIT_HELP, init),
  demo: withHelp(DEMO_HELP, demo),
  sim: async (args, terminal) => {
    const { simCommand } = await import('gyre/sim')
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
  ...Object.fromEntries(verbs),
  completion: withHelp(COMPLETION_HELP, (args, terminal) => completion(COMMANDS, args, terminal)),
  help: printText(HELP),
  version: printText(version()),
}

/** Other names of commands; and the processes that `gyre demo` starts. */
const HIDDEN: Commands = {
  '--help': printText(HELP),
  '-h': printText(HELP),
  '--version': printText(version()),
  '-v': printText(version()),
  'demo-member': demoMember,
}

/** Runs `gyre ARGS…`; resolves with the exit code. Errors are one line on stderr. */
export async function run(args: readonly string[], terminal: Terminal): Promise<number> {
  const [name, ...rest] = args
  try {
    if (name === undefined) return await COMMANDS.help([], terminal)
    const all = { ...COMMANDS, ...HIDDEN }
    if (!Object.hasOwn(all, name)) {
      const hint = didYouMean(name, Object.keys(COMMANDS))
      throw new UsageError(`unknown command '${name}'${hint}`)
    }
    return await all[name](rest, terminal)
  } catch (error) {
    return reportError(error, terminal, Object.hasOwn(COMMANDS, name) ? `${name} --help` : 'help')
  }
}

/** `help`: the command that says how it is done. */
function reportError(error: unknown, terminal: Terminal, help: string): number {
  if (error instanceof UsageError) {
    terminal.err(`gyre: ${error.message} (see 'gyre ${help}')`)
    return EXIT_USAGE
  }
  if (!(error instanceof GyreError)) throw error
  if (error.code === 'ABORTED') return 0
  const advice = error.endpoint ? ` (see 'gyre doctor --seed ${error.endpoint}')` : ''
  terminal.err(`gyre: ${messageWithFlag(error)} [${error.code}]${advice}`)
  const callersFault = ['BAD_OPTION', 'BAD_ID', 'BAD_ENDPOINT'].includes(error.code)
  return callersFault ? EXIT_USAGE : 1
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

function version(): string {
  return (createRequire(import.meta.url)('gyre/package.json') as { version: string }).version
}
