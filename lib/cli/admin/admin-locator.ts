import dns from 'node:dns'
import { type Endpoint, endpointOf, parseEndpoint, splitEndpoint } from '../../base/endpoint.js'
import { GyreError, errorMessage } from '../../base/error.js'
import { type OutsideOptions, askStatus } from '../../cluster/index.js'
import { withHost } from '../flags/flag-errors.js'

export const START_ADMIN_SERVER =
  'start one with observe(cluster).listen() from gyre/observe or with gyre agent --observe'

const NAME_AND_PORT = /^([a-z][\w.-]*):(\d{1,5})$/i

/**
 * Converts the value of `--member` to the address of a cluster port, and resolves a host name.
 * @throws GyreError `BAD_ENDPOINT`
 */
export async function resolveMember(address: string): Promise<Endpoint> {
  const text = withHost(address)
  const [, name, port] = NAME_AND_PORT.exec(text) ?? []
  try {
    if (name === undefined) return parseEndpoint(text)
    return endpointOf((await dns.promises.lookup(name)).address, Number(port))
  } catch (cause) {
    throw new GyreError('BAD_ENDPOINT', `--member: ${errorMessage(cause)}`, { cause })
  }
}

/**
 * Finds the admin server of the member whose cluster port is at `address`. Resolves with undefined if
 * no member responds there. The result always has the IP address that the user has named, so that a
 * response cannot direct the admin token to another host.
 * @throws GyreError `JOIN_REFUSED`; `UNREACHABLE` if the member has no admin server at that IP address
 */
export async function locateAdminServer(
  address: string,
  options: OutsideOptions,
): Promise<string | undefined> {
  const member = await resolveMember(address).catch(() => undefined)
  if (member === undefined) return undefined
  const status = await askStatus(member, options).catch((error: GyreError) => {
    if (error.code === 'JOIN_REFUSED') throw error
  })
  if (!status) return undefined
  const { id, adminAddress } = status
  const fail = (problem: string): GyreError => {
    return new GyreError(
      'UNREACHABLE',
      `${address} is the cluster port of member "${id}", ${problem}`,
    )
  }
  if (adminAddress === undefined) {
    throw fail(
      `which reports no admin server; ${START_ADMIN_SERVER}, or pass the address of an admin server to --member`,
    )
  }
  const listening = parseEndpoint(adminAddress)
  const [{ ip }, admin] = [member, listening].map(splitEndpoint)
  if ([ip, '0.0.0.0', '::'].includes(admin.ip)) return endpointOf(ip, admin.port)
  throw fail(
    `whose admin server has another IP address; run the command with --member ${listening}, on the member's machine if necessary`,
  )
}
