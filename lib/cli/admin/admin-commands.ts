import { isUtf8 } from 'node:buffer'
import { readFileSync, writeFileSync } from 'node:fs'
import { errorMessage, describeSystemError } from '../../base/error.js'
import { jsonLine, printable } from '../../base/printable.js'
import type { ClusterStatus, MemberStatus, RingStatus } from '../../cluster/index.js'
import { leaveText } from '../../core/index.js'
import { SigningIdentity } from '../../encryption/index.js'
import {
  parse,
  readText,
  table,
  UsageError,
  type Flags,
  type Terminal,
} from '../../terminal/index.js'
import {
  ADDRESS_FLAGS,
  ADDRESS_HELP,
  AdminClient,
  addressFrom,
  readHeaderValue,
} from './admin-client.js'

/** Input of a command: its arguments by name, and its flags. */
export interface CommandInput {
  readonly args: Readonly<Record<string, string>>
  readonly flags: Readonly<Record<string, string | readonly string[] | boolean | undefined>>
}

/** A command that asks one member over the page that it serves (`--observe`). */
export interface AdminCommand {
  /** Names of its arguments: those in brackets may be missing. */
  readonly usage: string
  readonly summary: string
  readonly flags?: Flags
  /** Lines of the help about the flags. */
  readonly flagHelp?: readonly string[]
  /** Advice to those who give fewer arguments, at least one. */
  readonly advice?: (...given: readonly string[]) => string
  /** Whether its JSON is kept in files: Windows' shells spoil letters outside ASCII on the way there. */
  readonly isSaved?: boolean
  /** Asks the member; returns what it says, or lines. */
  run(admin: AdminClient, given: CommandInput): Promise<unknown>
  /** Whether the answer says that nothing was reached: the command then ends with 1. */
  isFailure?(answer: never): boolean
  /** The answer for people, where it is data and no text. */
  lines?(answer: never): readonly string[]
}

const REPEATABLE = { type: 'string', multiple: true } as const

/** The commands, by name. */
export const ADMIN_COMMANDS: Readonly<Record<string, AdminCommand>> = {
  ring: {
    usage: 'NAME',
    summary: 'who owns how many slots of a ring, and who should',
    run: (admin, { args }) => admin.get(`rings/${encodeSegment(args.NAME)}`),
    lines: ({ name, mode, slots, settled, unowned, moving, shares }: RingStatus) => {
      const standing = `${moving} of this member are moving, ${unowned} have no owner`
      const rows = shares.map(({ id, owned, due }) => [id, `${owned}`, `${due}`])
      return [
        `${name}: ${mode}, ${slots} slots, ${settled ? 'settled' : standing}`,
        ...table([['owner', 'slots', 'should have'], ...rows]),
      ]
    },
  },
  owner: {
    usage: 'RING KEY',
    summary: 'which member owns a key',
    run: (admin, { args }) =>
      admin.get(`rings/${encodeSegment(args.RING)}/owner?key=${encodeSegment(args.KEY)}`),
    lines: ({ key, slot, owner, endpoint, confidence }: Readonly<Record<string, string>>) => [
      `${owner} at ${endpoint} owns ${key}, of slot ${slot} (${confidence})`,
    ],
  },
  plan: {
    usage: 'RING',
    summary: 'what a change would move',
    flags: { remove: REPEATABLE, add: REPEATABLE, weight: REPEATABLE },
    flagHelp: [
      '--remove ID           the member leaves; all three may be given several times',
      '--add ID              a member of this name joins',
      '--weight ID:N         the member gets this weight',
    ],
    run: (admin, { args, flags }) => {
      const changes = new URLSearchParams()
      for (const name of ['remove', 'add', 'weight']) {
        for (const value of (flags[name] ?? []) as readonly string[]) changes.append(name, value)
      }
      return admin.get(`rings/${encodeSegment(args.RING)}/plan?${changes}`)
    },
    lines: ({ moves, loads }: { readonly moves: number; readonly loads: object }) => [
      `${moves} slots would move`,
      ...table([
        ['member', 'slots'],
        ...Object.entries(loads).map(([id, count]) => [id, `${count}`]),
      ]),
    ],
  },
  rtt: {
    usage: '',
    summary: 'the round trips to the other members',
    run: (admin) => admin.get('members'),
    lines: (members: readonly MemberStatus[]) => {
      const rows = members.map(({ id, rttMs }) => [id, rttMs === undefined ? '' : `${rttMs} ms`])
      return table([['member', 'round trip'], ...rows])
    },
  },
  metrics: {
    usage: '',
    summary: 'all metrics, as Prometheus reads them',
    run: (admin) => admin.metrics(),
  },
  state: {
    usage: '[KEY]',
    summary: 'what members say of themselves; values only with the token',
    isSaved: true,
    run: async (admin, { args: { KEY } }) => {
      const all = (await admin.get('state')) as Readonly<Record<string, Record<string, object>>>
      if (KEY === undefined) return all
      const holders = Object.entries(all).filter(([, entries]) => Object.hasOwn(entries, KEY))
      return Object.fromEntries(holders.map(([id, entries]) => [id, { [KEY]: entries[KEY] }]))
    },
    lines: (all: Readonly<Record<string, Record<string, Record<string, unknown>>>>) => {
      const rows = Object.entries(all).flatMap(([id, entries]) => {
        return Object.entries(entries).map(([key, { text, base64, bytes }]) => {
          return [id, key, String(text ?? base64 ?? `${String(bytes)} bytes`)]
        })
      })
      return table([['member', 'key', 'value'], ...rows])
    },
  },
  set: {
    usage: 'KEY VALUE',
    summary: 'set an entry of the state of the member that is asked',
    advice: (key) => {
      const [, name, value] = /^([^=]+)=(.*)$/s.exec(key) ?? []
      if (name !== undefined) return `write 'gyre set ${name} ${value || 'VALUE'}'`
      return `'gyre state ${key}' shows the entry, 'gyre unset ${key}' deletes it`
    },
    run: (admin, { args: { KEY, VALUE } }) => admin.act(`set?of=${encodeSegment(KEY)}`, VALUE),
  },
  unset: {
    usage: 'KEY',
    summary: 'delete an entry of the state of the member that is asked',
    run: (admin, { args: { KEY } }) => admin.act(`delete?of=${encodeSegment(KEY)}`),
  },
  restore: {
    usage: 'FILE',
    summary: "give the member its state back, out of what 'gyre state --json' has printed",
    run: async (admin, { args }) => {
      const { id } = (await admin.get('status')) as { readonly id: string }
      const entries = readSavedState(args.FILE, id)
      for (const [key, value] of entries) await admin.act(`set?of=${encodeSegment(key)}`, value)
      return `${entries.length} entries of ${id} are back`
    },
  },
  send: {
    usage: 'ID TOPIC [BODY]',
    summary: 'send a message to a member',
    run: (admin, { args }) => {
      return admin.act(
        `send?of=${encodeSegment(args.ID)}&topic=${encodeSegment(args.TOPIC)}`,
        args.BODY,
      )
    },
  },
  broadcast: {
    usage: 'TOPIC [BODY]',
    summary: 'send a message to all members',
    run: (admin, { args }) => admin.act(`broadcast?topic=${encodeSegment(args.TOPIC)}`, args.BODY),
  },
  query: {
    usage: 'TOPIC [BODY]',
    summary: 'ask all members, and print their answers',
    run: (admin, { args }) => admin.act(`query?topic=${encodeSegment(args.TOPIC)}`, args.BODY),
    isFailure: (answers: readonly Record<string, string>[]) => {
      return answers.every(({ error }) => error !== undefined)
    },
    lines: (answers: readonly Record<string, string>[]) =>
      answers.map(({ member, text, base64, error }) => {
        return `${member}: ${error === undefined ? (text ?? base64) : `failed: ${error}`}`
      }),
  },
  drain: {
    usage: '',
    summary: 'have the member give away all of its slots, and stay',
    run: (admin) => admin.act('drain'),
  },
  weight: {
    usage: 'N',
    summary: "the member's share of each ring, in proportion to the others'; 1 ends a drain",
    run: (admin, { args }) => admin.act(`weight?of=${encodeSegment(args.N)}`),
  },
  leave: {
    usage: '',
    summary: 'have the member hand off its work, and leave',
    run: (admin) => admin.act('leave'),
  },
  forget: {
    usage: 'ID',
    summary: 'tell all that a faulty member will not come back',
    flags: { 'send-secret': { type: 'boolean' } },
    flagHelp: [
      '--send-secret         send that of --operator-file itself, which members of the first release need',
    ],
    run: async (admin, { args: { ID }, flags }) => {
      const file = flags['operator-file'] as string | undefined
      const isSent = flags['send-secret'] === true
      const operator =
        file === undefined ? undefined : await signLeave(admin, ID, readHeaderValue(file), isSent)
      return admin.act(`forget?of=${encodeSegment(ID)}`, '', operator)
    },
  },
  join: {
    usage: 'SEED',
    summary: 'have the member join over one more seed, now',
    run: (admin, { args }) => admin.act(`join?of=${encodeSegment(args.SEED)}`),
  },
  traits: {
    usage: '',
    summary: "change the member's zone, host, roles or metadata",
    flags: {
      zone: { type: 'string' },
      host: { type: 'string' },
      role: REPEATABLE,
      meta: { type: 'string' },
    },
    flagHelp: [
      '--zone NAME           empty: none',
      '--host NAME           empty: none',
      '--role NAME           instead of those that it has; may be given several times',
      '--meta TEXT           instead of its metadata',
    ],
    run: (admin, { flags }) => {
      const { meta, role = [], zone, host } = flags
      const query = new URLSearchParams()
      for (const name of role as readonly string[]) query.append('role', name)
      for (const [name, value] of Object.entries({ zone, host, meta })) {
        if (value !== undefined) query.set(name, name === 'meta' ? '' : String(value))
      }
      if (query.size === 0) throw new UsageError('traits: expected a flag that changes something')
      return admin.act(`traits?${query}`, meta as string | undefined)
    },
  },
  debug: {
    usage: 'FILE',
    summary:
      'write all that helps with a bug report into one file: no key, no token, no value of the state',
    run: async (admin, { args }) => {
      const status = (await admin.get('status')) as Pick<ClusterStatus, 'members' | 'software'>
      const { members, software } = status
      const agreement = await admin.get('agreement').catch(errorMessage)
      const metrics = await admin.metrics().catch(errorMessage)
      const explain = (id: string): Promise<unknown> =>
        admin.get(`explain/${encodeSegment(id)}`).catch(errorMessage)
      const notes = await Promise.all(members.map(async ({ id }) => [id, await explain(id)]))
      const result = { ...software, command: { node: process.version }, status, agreement, metrics }
      write(args.FILE, { ...result, explain: Object.fromEntries(notes) })
      return `${args.FILE} has what ${members.length} members are known for`
    },
  },
}

/**
 * The operator's signature that a member has left, so that its secret stays here. Members of the first
 * release take nothing but the secret: they get it with `isSent`.
 * @throws UsageError
 */
async function signLeave(
  admin: AdminClient,
  id: string,
  secret: string,
  isSent: boolean,
): Promise<string> {
  const status = (await admin.get('status')) as Partial<ClusterStatus>
  const { cluster = '', members = [], faults } = status
  if (faults === undefined) {
    if (isSent) return secret
    const message = `${admin.host} is a member of the first release, which needs the operator's secret itself`
    throw new UsageError(`${message}: ask another member, update this one, or add --send-secret`)
  }
  const incarnation = members.find((one) => one.id === id)?.incarnation ?? 0
  const proof = new SigningIdentity({ secret }).prove(leaveText(cluster, id, incarnation))
  return Buffer.from(proof).toString('base64')
}

/** A name as part of an address. @throws UsageError for those that would lead elsewhere */
export function encodeSegment(name: string): string {
  if (name !== '.' && name !== '..') return encodeURIComponent(name)
  throw new UsageError(`'${name}' cannot be asked for over a page`)
}

/** The entries that `gyre state --json` has printed for a member. @throws UsageError */
function readSavedState(
  file: string,
  id: string,
): readonly (readonly [string, string | Uint8Array])[] {
  const content = readText(file)
  if (content.includes('\ufffd') && !isUtf8(readFileSync(file))) {
    throw new UsageError(`${file}: expected UTF-8: save the file as UTF-8`)
  }
  let all: Readonly<Record<string, Readonly<Record<string, { text?: string; base64?: string }>>>>
  try {
    all = Object(JSON.parse(content))
  } catch {
    const advice = 'it is cut off, or --json was missing'
    throw new UsageError(`${file}: expected what 'gyre state --json' has printed: ${advice}`)
  }
  if (!Object.hasOwn(all, id)) {
    const others = Object.keys(all).join(', ') || 'no member'
    throw new UsageError(`${file}: expected entries of ${id}, found those of ${others}`)
  }
  return Object.entries(Object(all[id]) as (typeof all)[string]).map(([key, entry]) => {
    const { text, base64 } = Object(entry) as typeof entry
    if (typeof text === 'string') return [key, text]
    if (typeof base64 === 'string') return [key, Buffer.from(base64, 'base64')]
    throw new UsageError(`${file}: ${key} has no value: print the state with --token-file`)
  })
}

function write(file: string, result: object): void {
  try {
    writeFileSync(file, JSON.stringify(result, undefined, 1))
  } catch (error) {
    throw new UsageError(`cannot write ${file}: ${describeSystemError(error)}`)
  }
}

const ACTION_FLAGS = {
  'token-file': { type: 'string' },
  'operator-file': { type: 'string' },
  json: { type: 'boolean', default: false },
} as const

export const COMMON_FLAGS: typeof ADDRESS_FLAGS & typeof ACTION_FLAGS = {
  ...ADDRESS_FLAGS,
  ...ACTION_FLAGS,
}

export const COMMON_HELP: string = `${ADDRESS_HELP.replace('its own port or that', 'the port')}
  --token-file FILE     its token, for all that acts or reads values
  --operator-file FILE  with identities: the operator's secret, to forget a member
  --json                JSON instead of lines`

/** The help of one of these commands. */
export function helpOf(name: string): string {
  const { usage: takes, summary: says, flagHelp: flagsSay = [] } = ADMIN_COMMANDS[name]
  const own = flagsSay.map((line) => `  ${line}\n`).join('')
  return `gyre ${name}${takes && ` ${takes}`} — ${says}\n\n${own}${COMMON_HELP}`
}

/** Runs one of the commands that ask a member over its page. Resolves with the exit code. */
export async function runAdminCommand(
  name: string,
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const command = ADMIN_COMMANDS[name]
  const { values, positionals } = parse(args, { ...COMMON_FLAGS, ...command.flags })
  const given = { args: nameArguments(name, command, positionals), flags: values }
  const admin = new AdminClient({ url: addressFrom(values), tokenFile: values['token-file'] })
  if (admin.isPlaintextRemote && values['token-file'] !== undefined) {
    const { host } = admin
    const way = `ssh -L 9700:${host} HOST`
    terminal.err(`the token goes to ${host} unencrypted: better ask localhost:9700 over '${way}'`)
  }
  const result = await command.run(admin, given)
  // Shows a GYRE_PAGE that is still set from earlier work.
  const answer = result === 'done' && !values.json ? `done at ${admin.host}` : result
  const lines = values.json ? [jsonOf(command, answer)] : linesOf(command, answer)
  for (const line of lines) terminal.out(line)
  return (command.isFailure as ((answer: unknown) => boolean) | undefined)?.(answer) ? 1 : 0
}

function jsonOf({ isSaved = false }: AdminCommand, answer: unknown): string {
  const text = jsonLine(answer)
  if (!isSaved) return text
  return text.replace(/[^ -~]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** A text of several lines is a document, such as the metrics. */
function linesOf(command: AdminCommand, answer: unknown): readonly string[] {
  if (typeof answer === 'string') return answer.split('\n').map(printable)
  const lines = command.lines as (answer: unknown) => readonly string[]
  return lines(answer).map(printable)
}

/** Gives positional arguments the names that the help has for them. @throws UsageError */
function nameArguments(
  name: string,
  { usage: takes, advice }: AdminCommand,
  given: readonly string[],
): Record<string, string> {
  const names = takes.split(' ').filter(Boolean)
  const needed = names.filter((one) => !one.startsWith('['))
  if (given.length < needed.length || given.length > names.length) {
    const help = given.length > 0 && given.length < needed.length ? advice?.(...given) : undefined
    const got = `got '${given.join(' ')}'${help === undefined ? '' : `: ${help}`}`
    throw new UsageError(`${name}: expected ${takes || 'no argument'}, ${got}`)
  }
  return Object.fromEntries(given.map((text, i) => [names[i].replace(/[[\]]/g, ''), text]))
}
