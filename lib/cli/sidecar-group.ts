import { endpointOf, splitEndpoint } from '../base/endpoint.js'
import { joinCluster, type Cluster, type ClusterOptions, type OwnTraitsChange } from '../index.js'
import { Sidecar, type ServiceSettings } from '../adapters/sidecar/index.js'

/**
 * Runs one sidecar for each instance of a service on this host. Each instance has its own member,
 * with its own slots, health check and state. The first instance uses the agent's own member.
 */
export class SidecarGroup {
  private readonly first: Cluster
  private readonly lost: () => void
  private readonly options: ClusterOptions
  private readonly others: Cluster[] = []
  private readonly sidecars: Sidecar[] = []
  private isLeaving = false

  /**
   * `options` are the options with which the `first` member joined. `lost` is called if any other
   * member of the group shuts down unexpectedly.
   */
  constructor(first: Cluster, options: ClusterOptions, lost: () => void) {
    this.first = first
    this.lost = lost
    this.options = options
  }

  /**
   * Starts a member and a sidecar for each instance. `urls` lists the instances other than the
   * first.
   * @throws GyreError if `joinCluster` or `Sidecar.start` fails
   */
  async start(service: ServiceSettings, urls: readonly string[], weight: number): Promise<void> {
    const { first } = this
    const { signal: stopping } = this.options
    // A sidecar waits for the responses in flight after its member has left.
    first.shutdownLimits.addStep(first.shutdownLimits.leaveMs)
    this.sidecars.push(await Sidecar.start({ cluster: first, stopping }, { ...service, weight }))
    const { ip } = splitEndpoint(this.sidecars[0].memberEndpoint)
    // Only the first sidecar serves clients. The others listen on a free port for forwarded
    // requests.
    const own = { ...service, weight, listen: endpointOf(ip, 0), address: undefined }
    for (const url of urls) {
      const cluster = await this.join(ip)
      this.sidecars.push(await Sidecar.start({ cluster, stopping }, { ...own, url }))
    }
  }

  /** The address on which client requests are accepted. */
  get endpoint(): string {
    return this.sidecars[0].endpoint
  }

  /** The ids of the members other than the first. */
  get otherIds(): string[] {
    return this.others.map(({ id }) => id)
  }

  /** Applies a change to all members of the group. @throws GyreError `BAD_OPTION` */
  setTraits(change: OwnTraitsChange): void {
    for (const one of this.sidecars) one.setTraits(change)
  }

  /** Makes every member except the first hand off its slots and leave. */
  async leave(): Promise<void> {
    this.isLeaving = true
    await Promise.all(this.others.map((one) => one.leave()))
  }

  async close(): Promise<void> {
    await this.leave()
    await Promise.all(this.sidecars.map((one) => one.close()))
  }

  private async join(ip: string): Promise<Cluster> {
    const { options, others, first, lost } = this
    const number = others.length + 2
    const cluster = await joinCluster({
      ...options,
      id: `${first.id}-${number}`,
      bind: endpointOf(ip, 0),
      advertise: endpointOf(splitEndpoint(first.self.endpoint).ip, 0),
      seeds: [first.self.endpoint],
      snapshot: options.snapshot && `${options.snapshot}-${number}`,
      keyring: options.keyring && `${options.keyring}-${number}`,
    })
    others.push(cluster)
    cluster.on('closed', () => this.isLeaving || lost())
    return cluster
  }
}
