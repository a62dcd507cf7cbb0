import type { ClusterStatus } from '../cluster/index.js'
import { PROFILE_NAMES, PROFILES } from '../membership/core/index.js'
import { UsageError, parse, type Terminal } from '../terminal/index.js'
import { AdminClient, addressFrom, tokenFileFrom } from './admin/admin-client.js'

export const COMPLETION_HELP = `gyre completion SHELL — print a shell completion script

To enable completion, run the line for your shell:

  bash                  source <(gyre completion bash)
  zsh                   source <(gyre completion zsh)
  fish                  gyre completion fish | source

To complete member ids, the script queries the admin server specified by the GYRE_PAGE environment
variable (default: 127.0.0.1:9700), with the admin token in the file GYRE_TOKEN_FILE.`

/** Commands by name. Each command resolves with its exit code. */
export type Commands = Readonly<
  Record<string, (args: readonly string[], terminal: Terminal) => Promise<number>>
>

/** The words that a completion script offers. */
interface Words {
  /** The flags and subcommands of each command. */
  readonly after: ReadonlyMap<string, readonly string[]>
  /** Commands that take a member id as an argument. */
  readonly takingIds: readonly string[]
  readonly scenarios: readonly string[]
}

/** Extracts a command's flags and subcommands from its help text. */
function wordsIn(name: string, help: string): string[] {
  const flags = help.match(new RegExp(`(?<=^ *|\\[|gyre ${name} .*)--[a-z-]+`, 'gm')) ?? []
  const subcommands = [...help.matchAll(new RegExp(`gyre ${name} ([a-z-]+)`, 'g'))].map(
    ([, verb]) => verb,
  )
  return [...new Set([...subcommands, ...flags])]
}

/** Runs `gyre completion` and resolves with the exit code. */
export async function completion(
  commands: Commands,
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const { positionals } = parse(args, {})
  const [shell = ''] = positionals
  if (shell === IDS) return printIds(terminal)
  if (!Object.hasOwn(SCRIPTS, shell) || positionals.length > 1) {
    throw new UsageError(`completion: expected bash, zsh or fish, got "${positionals.join(' ')}"`)
  }
  terminal.out(SCRIPTS[shell](await allWords(commands)))
  return 0
}

/**
 * The argument that the completion scripts pass to `gyre completion` to get a list of member ids.
 */
const IDS = 'ids'
/** Timeout for fetching member ids. It is short because the user is waiting at the prompt. */
const IDS_TIMEOUT_MS = 1_000
/**
 * Matches ids that are safe to pass to a shell. Other ids, such as `$(…)`, could be executed as
 * commands.
 */
const SHELL_SAFE = /^[\w.:@+-]+$/

/** Prints the member ids, one per line. Prints nothing if the admin server is unreachable. */
async function printIds(terminal: Terminal): Promise<number> {
  const page = new AdminClient({
    url: addressFrom({}),
    tokenFile: tokenFileFrom({}),
    timeoutMs: IDS_TIMEOUT_MS,
  })
  const status = await page.get('status').catch(() => ({ members: [] }))
  for (const { id } of (status as Pick<ClusterStatus, 'members'>).members) {
    if (SHELL_SAFE.test(id)) terminal.out(id)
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
    return [...lines, `complete -c gyre -l profile -x -a '${PROFILE_NAMES.join(' ')}'`].join('\n')
  },
}

function bash({ after, takingIds, scenarios }: Words): string {
  const cases = [...after].map(([name, words]) => `    ${name}) words='${words.join(' ')}' ;;`)
  // Member ids can contain colons, which bash treats as word separators by default.
  return `COMP_WORDBREAKS=\${COMP_WORDBREAKS//:/}
_gyre() {
  local words='' first="\${COMP_WORDS[1]}" last="\${COMP_WORDS[COMP_CWORD-1]}"
  if [ "$COMP_CWORD" -eq 1 ]; then words='${[...after.keys()].join(' ')}'
  elif [ "$first $last" = 'sim --profile' ]; then words='${Object.keys(PROFILES).join(' ')}'
  elif [ "$last" = --profile ]; then words='${PROFILE_NAMES.join(' ')}'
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

/** Collects the words that can follow each command. */
async function allWords(commands: Commands): Promise<Words> {
  const after = new Map<string, readonly string[]>()
  const takingIds: string[] = []
  for (const name of Object.keys(commands)) {
    const help = await captureOutput(commands[name], '--help')
    after.set(name, wordsIn(name, help))
    if (/^gyre .*\bID\b.* — /.test(help)) takingIds.push(name)
  }
  const list = await captureOutput(commands.sim, 'list', 'scenarios')
  const scenarios = [...list.matchAll(/^ {2}([a-z][\w-]*) {2}/gm)].map(([, name]) => name)
  return { after, takingIds, scenarios }
}

/** Runs a command and returns its output. */
async function captureOutput(
  command: Commands[string],
  ...args: readonly string[]
): Promise<string> {
  const lines: string[] = []
  const listener = { out: (line: string) => void lines.push(line) } as unknown as Terminal
  await command(args, listener)
  return lines.join('\n')
}
