import { type Stats, fstatSync } from 'node:fs'
import { basename } from 'node:path'
import { permissiveMode } from '../base/file-mode.js'
import { newIdentity, newKey } from '../index.js'
import { SigningIdentity } from '../network/encryption/index.js'
import { type Terminal, rejectPositionals, parse } from '../terminal/index.js'
import { writeSecret } from './flags/key-files.js'

export const KEYGEN_HELP = `gyre keygen [FILE] — generate an encryption key for a cluster, or an admin token

The key consists of 32 random bytes, encoded in base64. An admin token has the same form. If the name
of FILE contains "token", the command explains how to use it as one.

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
  terminal.out(`created ${file}. ${adviceFor(file, values.identity === true)}`)
  return 0
}

function adviceFor(file: string, isIdentity: boolean): string {
  if (isIdentity) return 'Pass it to one member: gyre agent --identity-file FILE'
  if (!/token/i.test(basename(file))) {
    return "Pass its content to each member as joinCluster's keys option, or use gyre agent --key-file FILE"
  }
  return 'Pass it as the admin token to each member, and to each command that needs it: --token-file FILE'
}
