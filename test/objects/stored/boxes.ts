import { type StoredObjectsOptions, storedObjects } from '../../../lib/objects/stored/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, type World } from '../../entities/members.js'

type Options = Partial<StoredObjectsOptions<any, any>>

export const range = (length: number): number[] => Array.from({ length }, (_, index) => index)

/** A simulated cluster whose stored objects each hold one value. */
export class Boxes extends Members {
  readonly objects: ReturnType<typeof storedObjects<any>>[] = []
  /** The key and the reason of each call of `close`. */
  readonly closes: string[] = []
  private readonly options: Options

  constructor(world: World, options: Options) {
    super(world, [])
    this.options = options
  }

  get openKeys(): string[] {
    const live = this.objects.filter((_, index) => this.world.node(index).up)
    return live.flatMap((objects) => objects.entries().map(([key]) => key)).toSorted()
  }

  get faultCodes(): string[] {
    return this.faults.map(({ code }) => code)
  }

  async start(index: number): Promise<void> {
    const cluster = (this.clusters[index] = await this.world.join(index))
    cluster.on('fault', (fault) => void this.faults.push(fault as never))
    this.objects[index] = this.world.node(index).run(() =>
      storedObjects(cluster, 'boxes', {
        store: this.storeOf(index),
        ring: { slots: 8, hangMs: 3_000 },
        open: (key, { saved = 0, save }) => ({ key, value: saved, save }),
        snapshot: ({ value }) => value,
        close: (_, reason, { key }) => this.closes.push(`${key} ${reason}`),
        ...this.options,
      }),
    )
  }

  async startAll(): Promise<void> {
    await Promise.all(range(this.world.nodes).map((index) => this.start(index)))
    await this.world.sleep(3_000)
  }

  async stop(index: number): Promise<void> {
    await this.world.node(index).run(() => this.clusters[index].leave())
    this.world.kill(index)
  }

  async restart(): Promise<void> {
    await Promise.all(range(this.world.nodes).map((index) => this.stop(index)))
    await this.startAll()
  }

  ownerOf(key: string): number {
    return this.objects.findIndex(({ ring }, index) => this.world.node(index).up && ring.owns(key))
  }

  use<R>(key: string, work: (box: any) => R, index = this.ownerOf(key)): Promise<Awaited<R>> {
    return this.world.node(index).run(() => this.objects[index].use(key, work as never))
  }

  get(key: string): Promise<any> {
    return this.use(key, ({ value }) => value)
  }

  set(key: string, value: unknown): Promise<void> {
    return this.use(key, (box) => void (box.value = value))
  }

  save(key: string, value: unknown): Promise<void> {
    return this.use(key, (box) => Object.assign(box, { value }).save())
  }

  status(index = 0) {
    const { adapters } = this.clusters[index].status()
    return adapters.find(({ adapter }) => adapter === 'storedObjects')
  }
}

export function withBoxes(
  nodes: number,
  options: Options,
  body: (boxes: Boxes, world: World) => Promise<void>,
): Promise<void> {
  return simulate({ nodes, seed: 1, checks: false, limitMs: 1e7 }, async (world) => {
    const boxes = new Boxes(world, options)
    await boxes.startAll()
    await body(boxes, world)
  })
}
