import { didYouMean } from '../../base/option-validation.js'
import { jsonLine, printable, shellQuote } from '../../base/printable.js'
import { type Flags, type Terminal, UsageError, parse } from '../../terminal/index.js'
import { type AdminClient, CONNECTION_FLAGS, connectToAdmin } from './admin-client.js'

const SHARED_FLAGS = { ...CONNECTION_FLAGS, json: { type: 'boolean' } } as const

/** The input of a subcommand. `Own` describes the flags that only some subcommands accept. */
export interface SubcommandContext<Own extends Flags> {
  readonly admin: AdminClient
  readonly flags: ReturnType<typeof parse<Own>>['values'] & { readonly json?: boolean }
  readonly terminal: Terminal
  /** The quoted flags with which an advised command reaches the same admin server. */
  readonly connection: readonly string[]
  /** Prints the result with `--json`, and the lines otherwise. */
  readonly print: (result: object, lines: readonly string[]) => void
}

export interface Subcommand<Own extends Flags> {
  /** The names of the arguments. A name that ends with dots can be repeated, and a name in brackets can be absent. */
  readonly usage: string
  readonly flags?: readonly (keyof Own)[]
  /** Resolves with the exit code, or with undefined for 0. */
  run(context: SubcommandContext<Own>, args: readonly string[]): Promise<number | void>
}

/** A command whose subcommands call an admin server. */
export interface CommandGroup<Own extends Flags> {
  readonly name: string
  readonly flags: Own
  readonly subcommands: Readonly<Record<string, Subcommand<Own>>>
}

/** Runs the subcommand that the arguments name, and resolves with the exit code. */
export async function runSubcommand<Own extends Flags>(
  group: CommandGroup<Own>,
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const { values, positionals } = parse(args, { ...(group.flags as object), ...SHARED_FLAGS })
  const [name = '', ...rest] = positionals
  const subcommand = findSubcommand(group, name, rest, Object.keys(values))
  const print: SubcommandContext<Own>['print'] = (result, lines) => {
    for (const line of values.json ? [jsonLine(result)] : lines) terminal.out(printable(line))
  }
  const admin = connectToAdmin(values, terminal)
  const flags = values as SubcommandContext<Own>['flags']
  const connection = Object.entries(values).flatMap(([flag, value]) => {
    return flag in CONNECTION_FLAGS ? `--${flag} ${shellQuote(String(value))}` : []
  })
  return (await subcommand.run({ admin, flags, terminal, connection, print }, rest)) ?? 0
}

/** @throws UsageError unless the arguments and flags suit the subcommand */
function findSubcommand<Own extends Flags>(
  group: CommandGroup<Own>,
  name: string,
  args: readonly string[],
  flags: readonly string[],
): Subcommand<Own> {
  const reject = (problem: string): UsageError => new UsageError(`${group.name}: ${problem}`)
  const names = Object.keys(group.subcommands)
  if (!names.includes(name))
    throw reject(`expected one of ${names.join(', ')}, got "${name}"${didYouMean(name, names)}`)
  const subcommand = group.subcommands[name]
  const { usage } = subcommand
  const all = usage.match(/\S+/g) ?? []
  const required = all.filter((one) => !one.startsWith('['))
  if (args.length < required.length || (args.length > all.length && !usage.includes('...')))
    throw reject(`expected ${`${name} ${usage}`.trim()}, got "${[name, ...args].join(' ')}"`)
  const stray = flags.find((flag) => flag in group.flags && !subcommand.flags?.includes(flag))
  if (stray === undefined) return subcommand
  throw reject(`${name} does not accept --${stray}`)
}
