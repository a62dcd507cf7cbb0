import { endpointOf, parseEndpoint, splitEndpoint } from '../base/endpoint.js'
import { joinCluster, type Cluster, type ClusterOptions, type OwnTraitsChange } from '../index.js'
import { Sidecar, type ServiceSettings } from '../adapters/sidecar/index.js'

/**
 * The copies of a service on this host. Each has a member, with a share, a health check and a
 * state of its own: the first copy that of the agent itself.
 */
export class SidecarGroup {
  private readonly first: Cluster
  private readonly lost: () => void
  private readonly options: ClusterOptions
  private readonly others: Cluster[] = []
  private readonly sidecars: Sidecar[] = []
  private isLeaving = false

  /** `options`: those of the first member. */
  constructor(first: Cluster, options: ClusterOptions, lost: () => void) {
    this.first = first
    this.lost = lost
    this.options = options
  }

  /**
   * Joins for each copy, and begins to answer. `urls`: where the further ones listen.
   * @throws GyreError as `joinCluster` and `Sidecar.start`
   */
  async start(service: ServiceSettings, urls: readonly string[], weight: number): Promise<void> {
    const { first } = this
    const { signal: stopping } = this.options
    this.sidecars.push(await Sidecar.start({ cluster: first, stopping }, { ...service, weight }))
    const { ip } = splitEndpoint(parseEndpoint(this.options.bind ?? first.self.endpoint))
    // Clients ask the first; the others listen for members only.
    const own = { ...service, weight, listen: endpointOf(ip, 0), address: undefined }
    for (const url of urls) {
      const cluster = await this.join(ip)
      this.sidecars.push(await Sidecar.start({ cluster, stopping }, { ...own, url }))
    }
  }

  /** Where clients ask. */
  get endpoint(): string {
    return this.sidecars[0].endpoint
  }

  /** Changes all of them. @throws GyreError as `Sidecar.setTraits` */
  setTraits(change: OwnTraitsChange): void {
    for (const one of this.sidecars) one.setTraits(change)
  }

  /** Has all members but the first hand off their slots, and end. */
  async leave(): Promise<void> {
    this.isLeaving = true
    await Promise.all(this.others.map((one) => one.leave()))
  }

  async close(): Promise<void> {
    await this.leave()
    await Promise.all(this.sidecars.map((one) => one.close()))
  }

  private async join(ip: string): Promise<Cluster> {
    const { options, others: further, first, lost } = this
    const number = further.length + 2
    const cluster = await joinCluster({
      ...options,
      id: `${first.id}-${number}`,
      bind: endpointOf(ip, 0),
      advertise: endpointOf(splitEndpoint(first.self.endpoint).ip, 0),
      seeds: [first.self.endpoint],
      snapshot: options.snapshot && `${options.snapshot}-${number}`,
      keyring: options.keyring && `${options.keyring}-${number}`,
    })
    further.push(cluster)
    cluster.on('closed', () => this.isLeaving || lost())
    return cluster
  }
}
