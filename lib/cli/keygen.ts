import { type Stats, fstatSync } from 'node:fs'
import { permissiveMode } from '../base/utf8.js'
import { newIdentity, newKey } from '../index.js'
import { SigningIdentity } from '../encryption/index.js'
import { type Terminal, rejectPositionals, parse } from '../terminal/index.js'
import { writeSecret } from './key-files.js'

export const KEYGEN_HELP = `gyre keygen [FILE] — make a new key for a cluster: 32 random bytes in base64

  FILE                  write it there, readable for its owner only; without FILE it is printed
  --identity            an identity for one member instead: its secret, and its public key as a comment`

/** `gyre keygen`. `output`: where its key goes without a file. */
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
