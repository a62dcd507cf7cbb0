import type { Cluster } from '../../../index.js'

/** Logs one warning for a store whose server is configured in a way that can lose acknowledged calls. */
export class DurabilityCheck {
  private readonly description: string
  private hasStarted = false

  constructor(description: string) {
    this.description = description
  }

  /**
   * Wraps `send`, so that the check starts once the server has responded. `findRisks` receives the
   * arguments of that request, and resolves with a cause and a remedy for each unsafe setting.
   */
  after<Args extends unknown[], Result>(
    send: (...args: Args) => Promise<Result>,
    cluster: Pick<Cluster, 'log'>,
    findRisks: (...args: Args) => Promise<readonly string[]>,
  ): (...args: Args) => Promise<Result> {
    const sendAndCheck = async (...args: Args): Promise<Result> => {
      const result = await send(...args)
      if (!this.hasStarted) void this.run(cluster, () => findRisks(...args))
      return result
    }
    return (...args) => (this.hasStarted ? send(...args) : sendAndCheck(...args))
  }

  private async run(
    cluster: Pick<Cluster, 'log'>,
    findRisks: () => Promise<readonly string[]>,
  ): Promise<void> {
    this.hasStarted = true
    try {
      const risks = await findRisks()
      if (risks.length === 0) return
      const message = `${this.description} can lose acknowledged calls, because ${risks.join(', and because ')}`
      cluster.log('warn', { event: 'entities-not-durable' }, message)
    } catch {
      // Managed services and restricted users often do not reveal the settings.
    }
  }
}
