import { parseEndpoint, type Endpoint } from '../base/endpoint.js'
import { GyreError } from '../base/error.js'
import { UsageError } from '../terminal/index.js'
import { withHost } from './operating/page-client.js'

/** Options of the library, each with the flag that sets it in commands. */
const FLAGS: Readonly<Record<string, string>> = {
  advertise: '--advertise',
  bind: '--bind',
  cluster: '--cluster',
  hosts: '--host',
  identity: '--identity-file',
  keyring: '--keyring',
  keys: '--key-file',
  profile: '--profile',
  seeds: '--seed',
  snapshot: '--snapshot',
  tokenFile: '--token-file',
  unencrypted: '--unencrypted',
  weight: '--weight',
  zone: '--zone',
}

const NAMES = Object.keys(FLAGS).join('|')
/** How the library names an option: first in a message, or after one of these words. */
const NAMED = new RegExp(`^(${NAMES})(?=:)|(?:(?:the )?option |(?<=expected ))(${NAMES})\\b`, 'g')

/** Says in flags what the library says in options. */
export function inFlags(message: string): string {
  return message.replaceAll(NAMED, (_all, first: string | undefined, later: string) => {
    return FLAGS[first ?? later]
  })
}

/**
 * The address in a flag; `localhost:7946` and `:7946` are on loopback, as without the flag.
 * @throws GyreError `BAD_ENDPOINT` with the flag's name
 */
export function endpointIn(flag: string, text: string): Endpoint {
  // Others could not reach loopback.
  const full = flag === 'advertise' ? text : withHost(text)
  return named(flag, () => parseEndpoint(full))
}

/** Reads the value of a flag; errors begin with the flag's name. */
export function named<T>(flag: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    const { code, message } = cause as GyreError
    if (cause instanceof UsageError) throw new UsageError(`--${flag}: ${message}`)
    throw new GyreError(code, `--${flag}: ${message}`, { cause })
  }
}
