import { BlockList, isIP } from 'node:net'
import { badOption } from '../../base/error.js'

/** Maximum number of addresses for which the result of the check is cached. */
const MAX_CACHED_ADDRESSES = 65_536

/** An allowlist of IP networks. */
export class NetworkAllowlist {
  private readonly list = new BlockList()
  private readonly known = new Map<string, boolean>()

  /**
   * @param networks CIDR ranges or single addresses, such as `10.0.0.0/8`, `fd00::/8` or
   * `192.0.2.7`.
   * @throws GyreError `BAD_OPTION` if an entry is invalid
   */
  constructor(networks: readonly string[]) {
    const list: readonly unknown[] = Array.isArray(networks) ? networks : [networks]
    for (const network of list) this.add(network)
  }

  /** Whether an IP address (without brackets or a port) belongs to one of the networks. */
  has(address: string): boolean {
    const known = this.known.get(address)
    if (known !== undefined) return known
    const isIn = this.list.check(address, address.includes(':') ? 'ipv6' : 'ipv4')
    if (this.known.size === MAX_CACHED_ADDRESSES) this.known.clear()
    this.known.set(address, isIn)
    return isIn
  }

  private add(network: unknown): void {
    const [, ip = '', bits] = /^([^/]+)(?:\/([0-9]{1,3}))?$/.exec(String(network)) ?? []
    const version = isIP(ip)
    const most = version === 6 ? 128 : 32
    const prefix = bits === undefined ? most : Number(bits)
    if (version === 0 || prefix > most) {
      const description = `networks: expected address ranges such as 10.0.0.0/8, got ${String(network)}`
      throw badOption(description)
    }
    this.list.addSubnet(ip, prefix, version === 6 ? 'ipv6' : 'ipv4')
  }
}
