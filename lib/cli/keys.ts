import { spawnSync } from 'node:child_process'
import { type Stats, fstatSync, statSync, writeFileSync } from 'node:fs'
import type { Endpoint } from '../base/endpoint.js'
import { GyreError, type OptionError, errorMessage, describeSystemError } from '../base/error.js'
import { jsonLine, printable } from '../base/printable.js'
import { permissiveMode } from '../base/utf8.js'
import {
  type ClusterStatus,
  type KeyDeed,
  type MemberStatus,
  type OutsideOptions,
  askKeyChange,
  askStatus,
  gatherReplies,
  readStatus,
} from '../cluster/index.js'
import { newIdentity, newKey } from '../index.js'
import { SigningIdentity, keyLines, parseKey } from '../encryption/index.js'
import {
  type Terminal,
  UsageError,
  noPositionals,
  parse,
  readText,
  table,
} from '../terminal/index.js'
import { named } from './flag-errors.js'
import { AskedMember, PLACE_HELP, placeIn } from './admin/admin-client.js'

export const KEYGEN_HELP = `gyre keygen [FILE] — make a new key for a cluster: 32 random bytes in base64

  FILE                  write it there, readable for its owner only; without FILE it is printed
  --identity            an identity for one member instead: its secret, and its public key as a comment`

export const KEYS_HELP: string = `gyre keys — list and change the keys of a running cluster

  gyre keys list        which keys there are, and how many members use and understand each
  gyre keys rotate      give the cluster a new key, and forget all others: the three steps below in one
  gyre keys install     have all members understand a key
  gyre keys use         have all members encrypt with it; they still understand the others
  gyre keys remove      have all members forget a key that is not in use

${PLACE_HELP}
  --key-file FILE       the cluster's present keys, one a line
  --new-key-file FILE   the key to rotate to, install, use or remove (gyre keygen FILE)
                        after a change put the key in use first in the members' key files
  --force               also while members are faulty: these are locked out
  --cluster NAME        the cluster's name (default gyre)
  --json                the list as one JSON object for each key`

/** Advice for a cluster that processes without a key can join. */
export const OPEN_HELP =
  "any process that reaches a member can join: 'gyre keygen FILE', then --key-file FILE (docs/operations/operations.md)"

/** Flags of the commands that ask a member over its own port, or its page. */
export const MEMBER_FLAGS = {
  member: { type: 'string' },
  at: { type: 'string' },
  'key-file': { type: 'string' },
  cluster: { type: 'string' },
} as const

const FLAGS = {
  ...MEMBER_FLAGS,
  'new-key-file': { type: 'string' },
  force: { type: 'boolean' },
  json: { type: 'boolean' },
} as const

/** `gyre keygen`. `output`: where its key goes without a file. */
export async function keygen(
  args: readonly string[],
  terminal: Terminal,
  output: Pick<Stats, 'isFile' | 'mode'> = fstatSync(1),
): Promise<number> {
  const { values, positionals } = parse(args, { identity: { type: 'boolean' } })
  const [file, ...others] = positionals
  noPositionals(others)
  const secret = values.identity ? newIdentity() : newKey()
  const comment = values.identity ? [`# public ${new SigningIdentity({ secret }).publicKey}`] : []
  if (file === undefined) {
    for (const line of [secret, ...comment]) terminal.out(line)
    if (output.isFile() && permissiveMode(output, process.platform)) {
      terminal.err(
        "all users can read this file: chmod 600 it; 'gyre keygen FILE' writes a closed one",
      )
    }
    return 0
  }
  const open = writeSecret(file, [secret, ...comment, ''].join('\n'))
  if (open) terminal.err(`who can read the folder of ${file} can read it, too: ${open}`)
  for (const line of comment) terminal.out(line.slice(2))
  const flag = values.identity ? '--identity-file' : '--key-file'
  const whose = values.identity ? 'one member' : 'each member'
  terminal.out(`${file} is ready. Give it to ${whose}: gyre agent ${flag} FILE`)
  return 0
}

/**
 * Writes a new file that only its owner can read; returns why others can, too.
 * @throws UsageError if there is one already
 */
export function writeSecret(file: string, text: string): string | undefined {
  try {
    writeFileSync(file, text, { mode: 0o600, flag: 'wx' })
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const why =
      code === 'EEXIST'
        ? 'it is there already, perhaps with a key in use'
        : describeSystemError(error)
    throw new UsageError(`cannot write ${file}: ${why}`)
  }
  if (process.platform !== 'win32') return undefined
  // There a file is as open as its folder. S-1-3-4 stands for the owner of a file.
  const rights = [file, '/inheritance:r', '/grant:r', '*S-1-3-4:F']
  const { status, error, stderr } = spawnSync('icacls', rights, { windowsHide: true })
  return status === 0 ? undefined : errorMessage(error ?? stderr)
}

/** Sentences for people after a change, by verb. */
const DONE: Readonly<Record<KeyDeed, string>> = {
  rotate: 'the cluster now talks with key',
  install: 'all members now understand key',
  use: 'all members now encrypt with key',
  remove: 'all members have forgotten key',
}

/** `gyre keys`. Resolves with the exit code. */
export async function keys(args: readonly string[], terminal: Terminal): Promise<number> {
  const { values, positionals } = parse(args, FLAGS)
  const [verb = '', ...others] = positionals
  if (verb !== 'list' && !Object.hasOwn(DONE, verb)) {
    throw new UsageError(`keys: expected list, rotate, install, use or remove, got '${verb}'`)
  }
  noPositionals(others)
  const needed = (flag: 'key-file' | 'new-key-file'): string => {
    const value = values[flag]
    if (value === undefined) throw new UsageError(`keys ${verb}: expected --${flag}`)
    return value
  }
  const member = new AskedMember({ place: placeIn(values) })
  needed('key-file')
  const ours = outsideOptions(values, terminal)
  if (verb === 'list') {
    const known = await askAll(member, ours, true, (one) => ({ id: one.id, keys: one.keys }))
    return list(known, values.json === true, terminal)
  }
  const [given] = readSecrets(needed('new-key-file'), terminal)
  checkKey(needed('new-key-file'), given)
  const { force = false } = values
  await member.act((endpoint) => askKeyChange(endpoint, ours, verb as KeyDeed, given, force))
  terminal.out(`${DONE[verb as KeyDeed]} ${parseKey(given).id}`)
  return 0
}

/** Prints who has which key. Returns the exit code: 1 unless all members use the same one. */
function list(
  { all, silent }: ClusterAnswers<Pick<ClusterStatus, 'id' | 'keys'>>,
  json: boolean,
  terminal: Terminal,
): number {
  const ids = [...new Set(all.flatMap((one) => one.keys))]
  const rows = ids.map((key) => {
    const knowing = all.filter((one) => one.keys.includes(key))
    const without = all.filter((one) => !knowing.includes(one)).map(({ id }) => id)
    return { key, used: knowing.filter((one) => one.keys[0] === key).length, without }
  })
  if (json) for (const row of rows) terminal.out(jsonLine({ ...row, members: all.length }))
  else {
    const head = ['key', 'used by', 'unknown to']
    const lines = rows.map(({ key, used, without }) => {
      return [key, `${used} of ${all.length}`, without.join(', ') || 'none']
    })
    for (const line of table([head, ...lines])) terminal.out(printable(line))
  }
  for (const one of silent) terminal.err(printable(`no answer from ${one}`))
  return silent.length === 0 && rows.some(({ used }) => used === all.length) ? 0 : 1
}

/** The cluster that flags name, as commands ask it from outside. */
export function outsideOptions(
  flags: { readonly cluster?: string; readonly 'key-file'?: string },
  terminal?: Terminal,
): OutsideOptions {
  const { cluster = 'gyre', 'key-file': file } = flags
  return {
    cluster,
    keys: file === undefined ? [] : named('key-file', () => readKeys(file, terminal)),
  }
}

/** The keys in a file. @throws GyreError `BAD_OPTION` with the file's name if one of them is none */
export function readKeys(file: string, terminal?: Terminal): string[] {
  const found = readSecrets(file, terminal)
  for (const one of found) checkKey(file, one)
  return found
}

/**
 * The secrets in a file, one a line; empty lines and those that begin with # do not count. Warns on the
 * terminal if all users can read the file.
 */
export function readSecrets(file: string, terminal?: Terminal): string[] {
  const found = keyLines(readText(file))
  if (found.length === 0) throw new UsageError(`${file}: expected a key (gyre keygen)`)
  const mode = permissiveMode(statSync(file), process.platform)
  if (mode) terminal?.err(`all users can read ${file} (mode ${mode}): chmod 600 ${file}`)
  return found
}

function checkKey(file: string, text: string): void {
  try {
    parseKey(text)
  } catch (cause) {
    const { problem } = cause as OptionError
    const before = readText(file).split(text, 1)[0]
    const place = `${file}, line ${before.split('\n').length}`
    throw new GyreError('BAD_OPTION', `${place}: ${problem}`, { cause })
  }
}

/** Members that are asked at one time. */
const AT_ONCE = 32

/** Answers of the members of a cluster. */
interface ClusterAnswers<T> {
  /** The member that was asked first. */
  readonly first: ClusterStatus
  /** The parts of the answers that are kept, that of the first included. */
  readonly all: readonly T[]
  /** Members that have not answered, each with the reason. */
  readonly silent: readonly string[]
}

/** Reads a status as a page tells it: that of an earlier release has fewer fields. */
function fromPage(status: ClusterStatus): ClusterStatus {
  return readStatus(Buffer.from(JSON.stringify(status)), status.id)
}

/** The status of a member. @throws GyreError as `AskedMember.ask` */
export async function statusFrom(
  member: AskedMember,
  ours: OutsideOptions,
): Promise<ClusterStatus> {
  const ask = (endpoint: Endpoint): Promise<ClusterStatus> => askStatus(endpoint, ours)
  const status = await member.ask(ask, 'status', 'members')
  return member.isPage ? fromPage(status) : status
}

/** The status of a member, or why there is none, as a page tells it. */
interface PageStatus {
  readonly member: string
  readonly status?: ClusterStatus
  readonly error?: string
}

/**
 * Asks a member for its status and, with `isForAll`, all others that it knows to be alive. `keep` takes what
 * is needed of each status: a thousand whole ones would take 165 MB.
 */
export async function askAll<T>(
  member: AskedMember,
  ours: OutsideOptions,
  isForAll: boolean,
  keep: (status: ClusterStatus) => T,
): Promise<ClusterAnswers<T>> {
  const first = await statusFrom(member, ours)
  const [all, silent]: [T[], string[]] = [[keep(first)], []]
  if (member.isPage) {
    // Behind a page members ask each other: this host may not reach them, nor have their keys.
    const answers = isForAll ? ((await member.page.get('cluster')) as readonly PageStatus[]) : []
    for (const { member: id, status, error } of answers) {
      if (status === undefined) silent.push(`${id}: ${error}`)
      else if (id !== first.id) all.push(keep(fromPage(status)))
    }
    return { first, all, silent }
  }
  const own = await member.endpoint()
  const asked = first.members.filter(({ id, state }) => {
    return isForAll && state === 'alive' && id !== first.id
  })
  const askOther = async ({ id, endpoint }: MemberStatus): Promise<void> => {
    // Another member may reach it where this host does not.
    const status = await askStatus(endpoint, ours).catch((error: unknown) => {
      const why = (): void => void silent.push(`${id}: ${errorMessage(error)}`)
      return askStatus(own, ours, id).catch(why)
    })
    if (status) all.push(keep(status))
  }
  for await (const _ of gatherReplies(asked, askOther, AT_ONCE, () => {}));
  return { first, all, silent }
}
