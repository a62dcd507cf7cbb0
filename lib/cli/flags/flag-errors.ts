import { attempt } from '../../base/attempt.js'
import { parseEndpoint, type Endpoint } from '../../base/endpoint.js'
import { GyreError, OptionError } from '../../base/error.js'
import { FlagError, UsageError } from '../../terminal/index.js'

/** Maps each library option to the command-line flag that sets it. */
const FLAGS: Readonly<Record<string, string>> = {
  advertise: 'advertise',
  bind: 'bind',
  bootstrap: 'bootstrap',
  cluster: 'cluster',
  hosts: 'host',
  identity: 'identity-file',
  keyring: 'keyring',
  keys: 'key-file',
  profile: 'profile',
  seeds: 'seed',
  snapshot: 'snapshot',
  tokenFile: 'token-file',
  unencrypted: 'unencrypted',
  weight: 'weight',
  zone: 'zone',
}

/** A `GyreError` about the value of one flag. Unlike a `FlagError`, it keeps the library's error code. */
class FlagValueError extends GyreError {
  readonly flag: string
  readonly problem: string

  constructor(flag: string, cause: GyreError) {
    super(cause.code, `--${flag}: ${cause.message}`, { cause })
    this.flag = flag
    this.problem = cause.message
  }
}

/**
 * If an error concerns a command-line flag, returns the flag's name and the problem with its value.
 * Otherwise, returns undefined.
 */
export function flagProblemOf(error: unknown): Pick<FlagError, 'flag' | 'problem'> | undefined {
  if (error instanceof FlagError || error instanceof FlagValueError) return error
  if (!(error instanceof OptionError) || !Object.hasOwn(FLAGS, error.option)) return undefined
  return { flag: FLAGS[error.option], problem: error.problem }
}

/**
 * Returns the error's message, rewritten to mention the command-line flag instead of the
 * corresponding library option.
 */
export function messageWithFlag(error: GyreError): string {
  const found = flagProblemOf(error)
  return found === undefined ? error.message : `--${found.flag}: ${found.problem}`
}

/**
 * Rewrites `:PORT` and `localhost:PORT` to `127.0.0.1:PORT`, and puts an IP address and a port into
 * the form that a URL requires. Any other text is returned unchanged.
 */
export function withHost(place: string): string {
  const endpoint = attempt(() => parseEndpoint(place))
  return endpoint ?? place.replace(/^(localhost)?(?=:\d+\/?$)/i, '127.0.0.1')
}

/**
 * Parses the address in a flag. `localhost:7946` and `:7946` are accepted as loopback addresses.
 * @throws GyreError `BAD_ENDPOINT` with the flag's name
 */
export function parseEndpointFlag(flag: string, text: string): Endpoint {
  return withFlagName(flag, () => parseEndpoint(withHost(text)))
}

/** Calls `read` to parse a flag's value, and prefixes any error message with the flag's name. */
export function withFlagName<T>(flag: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    if (cause instanceof UsageError) throw new FlagError(flag, cause.message)
    throw new FlagValueError(flag, cause as GyreError)
  }
}
