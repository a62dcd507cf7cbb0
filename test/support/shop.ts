import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join as pathTo, resolve } from 'node:path'
import type { Test } from 'tap'
import { parse } from 'yaml'
import { entities, memoryStore } from '../../lib/entities/index.js'
import { FAMILIES } from '../../lib/observe/index.js'
import type { Cluster, ClusterOptions, ClusterRingOptions } from '../../lib/index.js'
import { type Fault, simulate, type SimulatedWorld } from '../../sim/index.js'
import { Account } from './accounts.js'

// This harness tests the alert rules. It runs real members in simulated time, scrapes each member
// every 30 seconds at staggered times, and lets promtool evaluate the rules against the samples.

const RULES_PATH = resolve('deploy/alerts.yaml')
const RULES_TEXT = readFileSync(RULES_PATH, 'utf8')

interface Rule {
  readonly alert: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}
export const RULES: readonly Rule[] = parse(RULES_TEXT).groups[0].rules

type Labels = Readonly<Record<string, string>>
/** The alerts that are expected to fire at one moment, each with its distinguishing labels. */
export type Firing = readonly (readonly [alert: string, labels?: Labels])[]

/** The names of all alerts that any scenario has expected to fire. */
export const fired = new Set<string>()

const SMALL = { ring: { slots: 16 } }
const TICK_MS = 5_000
/** Number of ticks between two scrapes of the same member. */
const EVERY = 6

/**
 * A simulated cluster whose metrics are scraped. Its members are named shop-0, shop-1 and so on.
 */
class Shop {
  readonly world: SimulatedWorld
  readonly moments: { readonly tick: number; readonly firing: Firing }[] = []
  /** The running members, by index. */
  readonly running = new Map<number, Cluster>()
  /** The indexes of the members that are scrape targets. */
  readonly targets = new Set<number>()
  ring: ClusterRingOptions = {}
  /** Whether the ring is in `lease` mode. */
  hasLeases = false
  /** Whether each member hosts entities of the type `carts` in the memory store. */
  hasEntities = false
  /** Only metrics whose names appear in this text are recorded. */
  reader: string = RULES_TEXT
  /** PromQL expressions for promtool to evaluate, with their expected results. */
  readonly questions: object[] = []
  private readonly startedAt = new Map<number, number>()
  private readonly samples = new Map<string, string[]>()
  private readonly present = new Map<number, Set<string>>()
  private ticks = 0

  constructor(world: SimulatedWorld) {
    this.world = world
  }

  async start(index: number, options: ClusterOptions = {}): Promise<void> {
    const others = [...this.running.keys(), 0, 1, 2].slice(0, 3)
    const seeds = others.map((i) => this.world.node(i).endpoint)
    const own = { id: `shop-${index}`, cluster: 'shop', seeds, ...options }
    const cluster = await this.world.join(index, own)
    this.startedAt.set(index, this.world.now)
    this.running.set(index, cluster)
    this.targets.add(index)
    const leased = this.hasLeases && { mode: 'lease', leases: this.world.node(index).store.leases }
    cluster.ring('jobs', { slots: 64, ...leased, ...this.ring })
    if (this.hasEntities)
      this.world
        .node(index)
        .run(() => entities(cluster, 'carts', Account, { store: memoryStore(), ...SMALL }))
  }

  startAll(count: number): Promise<unknown> {
    return Promise.all(Array.from({ length: count }, (_, i) => this.start(i)))
  }

  /** Makes a member leave gracefully, and then terminates its process. */
  async stop(index: number): Promise<void> {
    await this.running.get(index)?.leave()
    this.kill(index)
  }

  kill(index: number): void {
    this.running.delete(index)
    this.world.kill(index)
  }

  /** Stops a member and removes it from the scrape targets, as in a scale-down. */
  async remove(index: number): Promise<void> {
    await this.stop(index)
    this.targets.delete(index)
  }

  /**
   * Performs a rolling restart, in which one member restarts every `everyMs`. After each restart,
   * the alerts in `firing` must be firing.
   */
  async roll(indexes: readonly number[], everyMs: number, firing: Firing): Promise<void> {
    for (const index of indexes) {
      const end = this.world.now + everyMs
      await this.stop(index)
      await this.run(everyMs / 3)
      await this.start(index)
      await this.run(end - this.world.now, firing)
    }
  }

  /**
   * Advances time by `ms`. If `firing` is given, exactly those alerts must be firing afterwards.
   */
  async run(ms: number, firing?: Firing): Promise<void> {
    await this.world.sleep(ms)
    if (firing === undefined) return
    this.moments.push({ tick: this.ticks, firing })
    for (const [alert] of firing) fired.add(alert)
  }

  /**
   * Expects a PromQL expression to return a result at the current time, and expects that result to
   * have all of the given labels.
   */
  yields(expr: string, labels: readonly string[]): void {
    const marked = labels.reduce((inner, label) => {
      return `label_replace(${inner}, "has_${label}", "yes", "${label}", ".+")`
    }, expr)
    const by = labels.map((label) => `has_${label}`)
    this.questions.push({
      expr: `count by (${by.join()}) (${marked}) > bool 0`,
      eval_time: `${(this.ticks * TICK_MS) / 1_000}s`,
      exp_samples: [{ labels: `{${by.map((label) => `${label}="yes"`).join()}}`, value: 1 }],
    })
  }

  /** Scrapes the targets until `isOver` returns true. */
  async scrape(isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      for (const index of this.present.keys()) if (!this.targets.has(index)) this.lose(index)
      for (const index of this.targets) if ((this.ticks - 7 * index) % EVERY === 0) this.ask(index)
      this.ticks++
      await this.world.sleep(TICK_MS)
    }
  }

  /**
   * Returns the recorded series in promtool's format. The result also includes healthy clusters
   * with the same name in other jobs and namespaces, to check that the alert rules do not mix up
   * clusters.
   */
  series(): object[] {
    const neighbours = [
      'namespace="test",job="shop"',
      'job="other"',
      'job="shop",exported_cluster="old"',
    ]
    const calm = neighbours.flatMap((place) => {
      return ['a', 'b'].flatMap((instance) => {
        const labels = `${place},cluster="shop",instance="${instance}"`
        const figures = {
          [`up{${labels}}`]: 1,
          [`gyre_alone{${labels}}`]: 0,
          [`gyre_members{${labels},state="alive"}`]: 2,
          [`gyre_ring_slots{${labels},ring="jobs"}`]: 32,
          [`gyre_ring_size{${labels},ring="jobs"}`]: 64,
        }
        return Object.entries(figures).map(([series, value]) => {
          return { series, values: `${value}x${this.ticks}` }
        })
      })
    })
    const own = [...this.samples].map(([series, values]) => {
      const all = Array.from({ length: this.ticks }, (_, tick) => values[tick] ?? '_')
      return { series, values: all.join(' ') }
    })
    return [...own, ...calm]
  }

  private ask(index: number): void {
    const cluster = this.running.get(index)
    const target = `job="shop",instance="10.0.0.${index}:9700"`
    if (cluster === undefined) this.lose(index)
    this.put(`up{${target}}`, Number(cluster !== undefined))
    if (cluster === undefined) return
    const now = new Set<string>()
    for (const { name, samples } of FAMILIES) {
      if (!this.reader.includes(name)) continue
      for (const { metricName = name, labels, value } of samples(cluster)) {
        const own = Object.entries(labels).map(([label, text]) => `${label}="${text}"`)
        const series = `${metricName}{${[target, 'cluster="shop"', ...own].join()}}`
        now.add(series)
        // All simulated members share one real process, so the start time is replaced by the
        // simulated one.
        const isStart = name === 'gyre_start_time_seconds'
        this.put(series, isStart ? (this.startedAt.get(index) as number) : value)
      }
    }
    this.lose(index, now)
    this.present.set(index, now)
  }

  /** Marks a series as stale when its target stops exporting it, as Prometheus does. */
  private lose(index: number, now: ReadonlySet<string> = new Set()): void {
    for (const series of this.present.get(index) ?? []) {
      if (!now.has(series)) this.put(series, 'stale')
    }
    this.present.delete(index)
  }

  private put(series: string, value: number | string): void {
    const values = this.samples.get(series) ?? []
    values[this.ticks] = String(value)
    this.samples.set(series, values)
  }
}

/** Runs a scenario, and uses promtool to check that exactly the expected alerts fire. */
export async function tell(
  t: Test,
  nodes: number,
  story: (shop: Shop) => Promise<void>,
  faults: readonly Fault[] = [],
): Promise<void> {
  const test = await simulate(
    { nodes, profile: 'wan', checks: false, faults, durationMs: 1e7, limitMs: 1e8 },
    async (world) => {
      const shop = new Shop(world)
      let isOver = false
      const scraping = shop.scrape(() => isOver)
      await story(shop)
      isOver = true
      await scraping
      const alert_rule_test = shop.moments.flatMap(({ tick, firing }) => {
        return RULES.map(({ alert, labels, annotations }) => {
          const own = firing.filter(([name]) => name === alert)
          const exp_alerts = own.map(([, more = {}]) => {
            const exp_labels: Labels = { job: 'shop', cluster: 'shop', ...more, ...labels }
            const exp_annotations = Object.fromEntries(
              Object.entries(annotations).map(([name, text]) => {
                return [
                  name,
                  text.replaceAll(/\{\{ \$labels\.(\w+) \}\}/g, (_, of) => exp_labels[of] ?? ''),
                ]
              }),
            )
            return { exp_labels, exp_annotations }
          })
          return { eval_time: `${(tick * TICK_MS) / 1_000}s`, alertname: alert, exp_alerts }
        })
      })
      return {
        interval: `${TICK_MS / 1_000}s`,
        input_series: shop.series(),
        alert_rule_test,
        promql_expr_test: shop.questions,
      }
    },
  )
  const file = pathTo(t.testdir(), 'tests.yaml')
  // JSON is valid YAML, and is much faster to write.
  writeFileSync(
    file,
    JSON.stringify({ rule_files: [RULES_PATH], evaluation_interval: '15s', tests: [test] }),
  )
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file])
  t.equal(status, 0, `${String(stdout)}${String(stderr)}`)
}
