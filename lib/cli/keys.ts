import { jsonLine, printable } from '../base/printable.js'
import { type ClusterStatus, type KeyDeed, askKeyChange } from '../cluster/index.js'
import { parseKey } from '../network/encryption/index.js'
import { type Terminal, UsageError, rejectPositionals, parse, table } from '../terminal/index.js'
import { connectToMember } from './admin/member-client.js'
import { ADDRESS_HELP, CONNECTION_FLAGS, TOKEN_HELP } from './admin/admin-client.js'
import { type ClusterStatuses, fetchStatuses } from './cluster-status.js'
import { outsideOptions, readSecrets, checkKey } from './flags/key-files.js'

export const KEYS_HELP: string = `gyre keys — list or rotate the encryption keys of a running cluster

  gyre keys list        Show how many members use each key, and which members lack it.
  gyre keys rotate      Install a new key, switch to it, and remove all other keys.
  gyre keys install     Install a key on all members, so that they accept traffic encrypted with it.
  gyre keys use         Make all members encrypt with an installed key. Other keys stay valid.
  gyre keys remove      Remove an unused key from all members.

${ADDRESS_HELP}
  --key-file FILE       File with the cluster's current keys, one per line. Required.
  --new-key-file FILE   File with the key for rotate, install, use or remove. Create a key with
                        'gyre keygen FILE'.
  --force               Change keys even if some members are faulty. Those members will be locked
                        out.
  --cluster NAME        Name of the cluster (default: gyre).
${TOKEN_HELP}
  --json                Print the list as one JSON object per key.

After a change, update the members' key files so that the key in use is on the first line.`

const FLAGS = {
  ...CONNECTION_FLAGS,
  'new-key-file': { type: 'string' },
  force: { type: 'boolean' },
  json: { type: 'boolean' },
} as const

/** The confirmation text for each subcommand. It is printed in front of the key's id. */
const DONE: Readonly<Record<KeyDeed, string>> = {
  rotate: 'the cluster now uses only key',
  install: 'all members now accept key',
  use: 'all members now encrypt with key',
  remove: 'all members have removed key',
}

/** Runs `gyre keys` and resolves with the exit code. */
export async function keys(args: readonly string[], terminal: Terminal): Promise<number> {
  const { values, positionals } = parse(args, FLAGS)
  const [verb = '', ...others] = positionals
  if (verb !== 'list' && !Object.hasOwn(DONE, verb)) {
    throw new UsageError(`keys: expected list, rotate, install, use or remove, got "${verb}"`)
  }
  rejectPositionals(others)
  const needed = (flag: 'key-file' | 'new-key-file'): string => {
    const value = values[flag]
    if (value === undefined) throw new UsageError(`keys ${verb}: --${flag} is required`)
    return value
  }
  const member = connectToMember(values)
  needed('key-file')
  const options = outsideOptions(values, terminal)
  if (verb === 'list') {
    const known = await fetchStatuses(member, options, (one) => ({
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

/**
 * Prints which members have each key. Returns exit code 0 only if all members responded and use the
 * same key.
 */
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
    const head = ['key', 'used by', 'missing on']
    const lines = rows.map(({ key, used, without }) => {
      return [key, `${used} of ${all.length}`, without.join(', ') || 'none']
    })
    for (const line of table([head, ...lines])) terminal.out(printable(line))
  }
  for (const one of silent) terminal.err(printable(`no response from ${one}`))
  return silent.length === 0 && rows.some(({ used }) => used === all.length) ? 0 : 1
}
