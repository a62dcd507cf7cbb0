import { jsonLine, printable } from '../base/printable.js'
import { type ClusterStatus, type KeyDeed, askKeyChange } from '../cluster/index.js'
import { parseKey } from '../encryption/index.js'
import { type Terminal, UsageError, rejectPositionals, parse, table } from '../terminal/index.js'
import { MemberClient } from './admin/member-client.js'
import { ADDRESS_HELP, addressFrom } from './admin/admin-client.js'
import { MEMBER_FLAGS, type ClusterStatuses, fetchStatuses } from './cluster-status.js'
import { outsideOptions, readSecrets, checkKey } from './key-files.js'

export const KEYS_HELP: string = `gyre keys — list and change the keys of a running cluster

  gyre keys list        which keys there are, and how many members use and understand each
  gyre keys rotate      give the cluster a new key, and forget all others: the three steps below in one
  gyre keys install     have all members understand a key
  gyre keys use         have all members encrypt with it; they still understand the others
  gyre keys remove      have all members forget a key that is not in use

${ADDRESS_HELP}
  --key-file FILE       the cluster's present keys, one a line
  --new-key-file FILE   the key to rotate to, install, use or remove (gyre keygen FILE)
                        after a change put the key in use first in the members' key files
  --force               also while members are faulty: these are locked out
  --cluster NAME        the cluster's name (default gyre)
  --json                the list as one JSON object for each key`

const FLAGS = {
  ...MEMBER_FLAGS,
  'new-key-file': { type: 'string' },
  force: { type: 'boolean' },
  json: { type: 'boolean' },
} as const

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
  rejectPositionals(others)
  const needed = (flag: 'key-file' | 'new-key-file'): string => {
    const value = values[flag]
    if (value === undefined) throw new UsageError(`keys ${verb}: expected --${flag}`)
    return value
  }
  const member = new MemberClient(addressFrom(values))
  needed('key-file')
  const options = outsideOptions(values, terminal)
  if (verb === 'list') {
    const known = await fetchStatuses(member, options, true, (one) => ({
      id: one.id,
      keys: one.keys,
    }))
    return list(known, values.json === true, terminal)
  }
  const [given] = readSecrets(needed('new-key-file'), terminal)
  checkKey(needed('new-key-file'), given)
  const { force = false } = values
  await member.act((endpoint) => askKeyChange(endpoint, options, verb as KeyDeed, given, force))
  terminal.out(`${DONE[verb as KeyDeed]} ${parseKey(given).id}`)
  return 0
}

/** Prints who has which key. Returns the exit code: 1 unless all members use the same one. */
function list(
  { all, silent }: ClusterStatuses<Pick<ClusterStatus, 'id' | 'keys'>>,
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
