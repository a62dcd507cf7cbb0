import t from 'tap'
import { type ClusterRing, type Codec, json } from '../../../../lib/index.js'
import { withRings } from '../with-rings.js'

// The type checker runs most of this test. It fails if a line that is marked as an error compiles.

interface Tree {
  readonly name: string
  readonly note?: string
  readonly pair: readonly [number, string]
  readonly children: Tree[]
  readonly extra: Record<string, unknown> | null
}

const dates: Codec<Date> = {
  encode: (date) => Buffer.from(date.toISOString()),
  decode: (bytes) => new Date(Buffer.from(bytes).toString()),
}

function declareRoutes(ring: ClusterRing): void {
  ring.strictRoute<Tree, void>('tree').handle(() => {})
  ring.strictRoute<unknown, 'yes' | 'no'>('vote').handle(async () => 'yes' as const)
  ring.strictRoute<string, number | undefined>('find').handle(() => undefined)
  // @ts-expect-error The handler does not return its response.
  ring.strictRoute<string, number>('count').handle(() => {})
  // @ts-expect-error The same applies to an async handler.
  ring.strictRoute<string, number>('later').handle(async () => {})
  // @ts-expect-error A Date would arrive as a string.
  ring.strictRoute<string, { at: Date }>('when')
  // @ts-expect-error A Map would arrive as an empty object.
  ring.strictRoute<{ seen?: Map<string, number> }[], string>('seen')
  // @ts-expect-error JSON cannot encode a bigint.
  ring.strictRoute<bigint>('large')
  // @ts-expect-error Bytes would arrive as an object.
  ring.strictRoute<Uint8Array>('bytes')
  // @ts-expect-error An undefined item would arrive as null.
  ring.strictRoute<(number | undefined)[]>('holes')
  // @ts-expect-error The codec of the requests cannot encode the responses.
  ring.strictRoute<Date, number>('age', dates)
  ring.route<string, number>('lenient').handle(() => {})
}

t.test('a strict route sends values like any other typed route', async (t) => {
  await withRings(2, { slots: 2 }, async (_world, _clusters, rings) => {
    declareRoutes(rings[0])
    const routes = rings.map((ring) => {
      const length = ring.strictRoute<string, number>('length')
      const year = ring.strictRoute('year', dates, json<number>())
      const echo = ring.strictRoute('echo', dates)
      length.handle(({ body }) => body.length)
      year.handle(({ body }) => body.getUTCFullYear())
      echo.handle(({ body }) => body)
      return { length, year, echo }
    })
    for (const { length, year, echo } of routes) {
      t.equal(await length.forward('a', 'tea'), 3)
      t.equal(await year.forward('a', new Date(0)), 1970)
      t.same(await echo.forward('a', new Date(0)), new Date(0))
    }
  })
})
