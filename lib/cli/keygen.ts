import { type Stats, fstatSync } from 'node:fs'
import { permissiveMode } from '../base/text-file.js'
import { newIdentity, newKey } from '../index.js'
import { SigningIdentity } from '../network/encryption/index.js'
import { type Terminal, rejectPositionals, parse } from '../terminal/index.js'
import { writeSecret } from './flags/key-files.js'

export const KEYGEN_HELP = `gyre keygen [FILE] — generate an encryption key for a cluster

The key consists of 32 random bytes, encoded in base64.

  FILE                  Write the key to this new file, which only its owner can read. If you omit
                        FILE, the key is printed.
  --identity            Generate a signing identity for one member instead. The output is the
                        secret, followed by the public key in a comment.`

/**
 * Runs `gyre keygen`. `output` describes stdout, so that redirection to a world-readable file can
 * be detected.
 */
export async function keygen(
  args: readonly string[],
  terminal: Terminal,
  output: Pick<Stats, 'isFile' | 'mode'> = fstatSync(1),
): Promise<number> {
  const { values, positionals } = parse(args, { identity: { type: 'boolean' } })
  const [file, ...others] = positionals
  rejectPositionals(others)
  const secret = values.identity ? newIdentity() : newKey()
  const comment = values.identity ? [`# public ${new SigningIdentity({ secret }).publicKey}`] : []
  if (file === undefined) {
    for (const line of [secret, ...comment]) terminal.out(line)
    if (output.isFile() && permissiveMode(output, process.platform)) {
      terminal.err(
        "the output file is world-readable; run 'chmod 600' on it, or use 'gyre keygen FILE' to create a private file",
      )
    }
    return 0
  }
  const open = writeSecret(file, [secret, ...comment, ''].join('\n'))
  if (open)
    terminal.err(
      `could not restrict access to ${file}, so anyone with access to the folder can read the file: ${open}`,
    )
  for (const line of comment) terminal.out(line.slice(2))
  const flag = values.identity ? '--identity-file' : '--key-file'
  const whose = values.identity ? 'one member' : 'each member'
  terminal.out(`created ${file}. Pass it to ${whose}: gyre agent ${flag} FILE`)
  return 0
}
