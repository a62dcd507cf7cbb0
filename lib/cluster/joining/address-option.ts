import { isWildcard, parseEndpoint, splitEndpoint } from '../../base/endpoint.js'
import { OptionError } from '../../base/error.js'
import { NetworkAllowlist } from '../../network/transport/index.js'

/** The parsed value of the `bind` or `advertise` option. */
export interface AddressOption {
  readonly option: 'bind' | 'advertise'
  /** Whether `host` is an IP address, a network in CIDR notation, or an interface or host name. */
  readonly kind: 'ip' | 'network' | 'name'
  readonly host: string
  readonly port: number
}

/** Matches host names and interface names. On Windows, an interface name may contain spaces. */
const NAME = /^(?=.*\p{L})[^\s:/[\]][^:/[\]]*$/u

/**
 * Parses `HOST:PORT`, where the host may be enclosed in brackets.
 * @throws GyreError `BAD_ENDPOINT`, or `BAD_OPTION` if `advertise` is a wildcard address
 */
export function parseAddressOption(option: AddressOption['option'], text: string): AddressOption {
  const [, bracketed, plain = '', digits] = /^(?:\[(.*)\]|(.*)):(\d{1,5})$/.exec(text) ?? []
  const [host, port] = [bracketed ?? plain, Number(digits)]
  if (port <= 65_535 && NAME.test(host)) return { option, kind: 'name', host, port }
  let ip: string
  try {
    if (port <= 65_535 && host.includes('/')) {
      void new NetworkAllowlist([host])
      return { option, kind: 'network', host, port }
    }
    ip = splitEndpoint(parseEndpoint(text)).ip
  } catch {
    const expected = 'ip:port, or a host name, an interface or a network followed by :port'
    throw new OptionError(
      option,
      `expected ${expected}, got ${JSON.stringify(text)}`,
      'BAD_ENDPOINT',
    )
  }
  if (option === 'advertise' && isWildcard(ip)) {
    throw new OptionError(option, `expected an address that other members can reach, got ${ip}`)
  }
  return { option, kind: 'ip', host: ip, port }
}
