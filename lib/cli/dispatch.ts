import { createRequire } from 'node:module'
import { didYouMean } from '../base/option-rows.js'
import { GyreError } from '../base/error.js'
import type { ClusterStatus } from '../cluster/index.js'
import { PROFILES } from '../core/index.js'
import { EXIT_USAGE, UsageError, parse, type Terminal } from '../terminal/index.js'
import { agent, AGENT_HELP } from './agent.js'
import { demo, DEMO_HELP } from './demo/demo.js'
import { demoMember } from './demo/member-process.js'
import { doctor, DOCTOR_HELP } from './doctor.js'
import { inFlags } from './in-flags.js'
import { init, INIT_HELP } from './init.js'
import { keygen, KEYGEN_HELP, keys, KEYS_HELP } from './keys.js'
import { helpOf, monitor, MONITOR_HELP, operate } from './operating/operate.js'
import {
  EXPLAIN_HELP,
  LINKS_HELP,
  STATUS_HELP,
  TOP_HELP,
  explain,
  links,
  status,
  top,
} from './status.js'
import { Page, placeIn } from './operating/page-client.js'
import { VERBS } from './operating/verbs.js'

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
${Object.entries(VERBS)
  .map(([name, { takes, says }]) => `  gyre ${`${name} ${takes}`.padEnd(24)} ${says}`)
  .join('\n')}`

const COMPLETION_HELP = `gyre completion SHELL — have bash, zsh or fish complete these commands

  bash                  source <(gyre completion bash)
  zsh                   source <(gyre completion zsh)
  fish                  gyre completion fish | source

Ids of members are those that the page at GYRE_PAGE (default 127.0.0.1:9700) knows.`

type Command = (args: readonly string[], terminal: Terminal) => Promise<number>

const verbs = Object.keys(VERBS).map((name): [string, Command] => {
  return [name, withHelp(helpOf(name), (args, terminal) => operate(name, args, terminal))]
})

const COMMANDS: Readonly<Record<string, Command>> = {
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
  completion: withHelp(COMPLETION_HELP, (args, terminal) => completion(args, terminal)),
  help: show(HELP),
  version: show(version()),
}

/** Other names of commands; and the processes that `gyre demo` starts. */
const HIDDEN: Readonly<Record<string, Command>> = {
  '--help': show(HELP),
  '-h': show(HELP),
  '--version': show(version()),
  '-v': show(version()),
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
    return tell(error, terminal, Object.hasOwn(COMMANDS, name) ? `${name} --help` : 'help')
  }
}

/** `help`: the command that says how it is done. */
function tell(error: unknown, terminal: Terminal, help: string): number {
  if (error instanceof UsageError) {
    terminal.err(`gyre: ${error.message} (see 'gyre ${help}')`)
    return EXIT_USAGE
  }
  if (!(error instanceof GyreError)) throw error
  if (error.code === 'ABORTED') return 0
  const isOfMember = error.code === 'SEED_UNREACHED' || error.code === 'JOIN_REFUSED'
  const [member] = (isOfMember && /^\S+:\d+/.exec(error.message)) || []
  const advice = member ? ` (see 'gyre doctor --seed ${member}')` : ''
  terminal.err(`gyre: ${inFlags(error.message)} [${error.code}]${advice}`)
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

/** Words that can be typed after each command. */
async function allWords(): Promise<Words> {
  const after = new Map<string, readonly string[]>()
  const takingIds: string[] = []
  for (const name of Object.keys(COMMANDS)) {
    const help = name === 'help' || name === 'version' ? '' : await linesFrom(name, '--help')
    after.set(name, wordsIn(name, help))
    if (/^gyre .*\bID\b.* — /.test(help)) takingIds.push(name)
  }
  const list = await linesFrom('sim', 'list')
  const scenarios = [...list.matchAll(/^ {2}([a-z][\w-]*) {2}/gm)].map(([, name]) => name)
  return { after, takingIds, scenarios }
}

/** Output of a command. */
async function linesFrom(name: string, ...args: readonly string[]): Promise<string> {
  const lines: string[] = []
  const listener = { out: (line: string) => void lines.push(line) } as unknown as Terminal
  await COMMANDS[name](args, listener)
  return lines.join('\n')
}

function show(text: string): Command {
  return async (_args, terminal) => {
    terminal.out(text)
    return 0
  }
}

function version(): string {
  return (createRequire(import.meta.url)('gyre/package.json') as { version: string }).version
}

/** Words that shells complete. */
interface Words {
  /** By command: its flags, and the verbs that it has. */
  readonly after: ReadonlyMap<string, readonly string[]>
  /** Commands that take the id of a member. */
  readonly takingIds: readonly string[]
  readonly scenarios: readonly string[]
}

/** The words in the help of a command. */
function wordsIn(name: string, help: string): string[] {
  const flags = help.match(new RegExp(`(?<=^ *|\\[|gyre ${name} .*)--[a-z-]+`, 'gm')) ?? []
  const subcommands = [...help.matchAll(new RegExp(`gyre ${name} ([a-z-]+)`, 'g'))].map(
    ([, verb]) => verb,
  )
  return [...new Set([...subcommands, ...flags])]
}

/** `gyre completion`. Resolves with the exit code. */
async function completion(args: readonly string[], terminal: Terminal): Promise<number> {
  const { positionals } = parse(args, {})
  const [shell = ''] = positionals
  if (shell === IDS) return printIds(terminal)
  if (!Object.hasOwn(SCRIPTS, shell) || positionals.length > 1) {
    throw new UsageError(`completion: expected bash, zsh or fish, got '${positionals.join(' ')}'`)
  }
  terminal.out(SCRIPTS[shell](await allWords()))
  return 0
}

/** With this argument the scripts ask for the ids of members. */
const IDS = 'ids'
/** Time-out of the page that knows them: a person waits. */
const IDS_MS = 1_000
/** Ids that shells take as they are. They would run others, such as `$(…)`, as programs. */
const PLAIN = /^[\w.:@+-]+$/

/** Prints the ids of members, one a line. Without a page there are none. */
async function printIds(terminal: Terminal): Promise<number> {
  const page = new Page({ url: placeIn({}), answerMs: IDS_MS })
  const told = await page.get('status').catch(() => ({ members: [] }))
  for (const { id } of (told as Pick<ClusterStatus, 'members'>).members) {
    if (PLAIN.test(id)) terminal.out(id)
  }
  return 0
}

const SCRIPTS: Readonly<Record<string, (words: Words) => string>> = {
  bash,
  zsh: (words) => `autoload -Uz compinit bashcompinit\ncompinit\nbashcompinit\n${bash(words)}`,
  fish: ({ after, takingIds, scenarios }) => {
    const names = [...after.keys()]
    const seen = (name: string): string => `__fish_seen_subcommand_from ${name}`
    const rules = [
      ['__fish_use_subcommand', names.join(' ')],
      ...names.map((name) => [seen(name), after.get(name)?.join(' ')]),
      ...takingIds.map((name) => [seen(name), `(gyre completion ${IDS})`]),
      [`${seen('sim')}; and ${seen('run sweep')}`, scenarios.join(' ')],
    ]
    const lines = rules.map(([when, words]) => `complete -c gyre -n '${when}' -a '${words}'`)
    return [...lines, `complete -c gyre -l profile -x -a '${PROFILE_NAMES}'`].join('\n')
  },
}

/** Profiles for members; the simulator has those of papers, too. */
const PROFILE_NAMES = 'local lan wan'

function bash({ after, takingIds, scenarios }: Words): string {
  const cases = [...after].map(([name, words]) => `    ${name}) words='${words.join(' ')}' ;;`)
  // Ids may have colons, at which bash would begin another word.
  return `COMP_WORDBREAKS=\${COMP_WORDBREAKS//:/}
_gyre() {
  local words='' first="\${COMP_WORDS[1]}" last="\${COMP_WORDS[COMP_CWORD-1]}"
  if [ "$COMP_CWORD" -eq 1 ]; then words='${[...after.keys()].join(' ')}'
  elif [ "$first $last" = 'sim --profile' ]; then words='${Object.keys(PROFILES).join(' ')}'
  elif [ "$last" = --profile ]; then words='${PROFILE_NAMES}'
  elif [ "$first $last" = 'sim run' ] || [ "$first $last" = 'sim sweep' ]; then words='${scenarios.join(' ')}'
  else case "$first" in
${cases.join('\n')}
  esac; fi
  if [ "$COMP_CWORD" -gt 1 ]; then case "$first" in
    ${takingIds.join(' | ')}) words="$words $("$1" completion ${IDS} 2>/dev/null)" ;;
  esac; fi
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _gyre gyre`
}
