import { type BackupEndpoint, exportToFile, importFromFiles } from '../../entities/backups/index.js'
import { normalizeRecord } from '../../entities/index.js'
import { jsonLine, printable } from '../../base/printable.js'
import { type Terminal, UsageError, parse } from '../../terminal/index.js'
import { ADDRESS_FLAGS, type AdminClient, DEFAULT_ADMIN_URL } from './admin-client.js'
import { connectToAdmin } from './admin-commands.js'

export const ENTITIES_HELP: string = `gyre entities — back up the entities of a running cluster, or restore them

  gyre entities export TYPE FILE   Write all entities of a type to a file.
  gyre entities import FILE...     Import files into the stores of their entity types. Import types
                                   that call each other in one command.

  --member HOST:PORT    Address of the member's admin server (default: the GYRE_PAGE environment
                        variable, or ${DEFAULT_ADMIN_URL}).
  --at HOST:PORT        Alias for --member.
  --token-file FILE     File with the admin token. Required.
  --overwrite           Replace an existing file (export) or existing entities (import).
  --json                Print JSON instead of text.

The files are on the machine that runs this command. An incomplete export writes no file.`

const FLAGS = {
  ...ADDRESS_FLAGS,
  'token-file': { type: 'string' },
  overwrite: { type: 'boolean' },
  json: { type: 'boolean' },
} as const

/** Runs `gyre entities` and resolves with the exit code. */
export async function entitiesCommand(
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const { values, positionals } = parse(args, FLAGS)
  const [verb, ...rest] = positionals
  if (!(verb === 'export' ? rest.length === 2 : verb === 'import' && rest.length > 0)) {
    const got = positionals.join(' ')
    throw new UsageError(`entities: expected export TYPE FILE or import FILE..., got "${got}"`)
  }
  const admin = connectToAdmin(values, terminal)
  const options = { overwrite: values.overwrite, signal: terminal.interrupted }
  const print = (result: object, text: string): void => {
    terminal.out(values.json ? jsonLine(result) : printable(text))
  }
  if (verb === 'export') {
    const [type, file] = rest
    const { exported } = await exportToFile(endpointOf(admin, type), type, file, options)
    print({ type, exported }, `exported ${exported} entities of "${type}" to ${file}`)
    return 0
  }
  const targetOf = (type: string): BackupEndpoint => endpointOf(admin, type)
  for (const result of await importFromFiles(normalizeRecord, targetOf, rest, options)) {
    const { type, imported, skipped } = result
    const kept = `; skipped ${skipped} that exist with different contents (replace them with --overwrite)`
    print(result, `imported ${imported} entities of "${type}"${skipped > 0 ? kept : ''}`)
  }
  return 0
}

function endpointOf(admin: AdminClient, type: string): BackupEndpoint {
  const call = (operation: keyof BackupEndpoint) => {
    const action = `entities-${operation}?${new URLSearchParams({ of: type })}`
    return (request: object = {}) => admin.act(action, JSON.stringify(request)) as Promise<never>
  }
  return {
    describe: call('describe'),
    read: call('read'),
    write: call('write'),
    pages: call('pages'),
  }
}
