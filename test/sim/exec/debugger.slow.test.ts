import inspector from 'node:inspector'
import { SourceMap } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import t from 'tap'
import { entryOf, running } from './programs.js'

const FILES = {
  'main.mjs': `import { total } from './total.ts'
    import legacy from './legacy.cjs'
    console.log(total([1, 2]), legacy(4))`,
  'total.ts': `type Prices = number[]

    export function total(prices: Prices): number {
      const value = prices[0] + prices[1]
      return value
    }`,
  'legacy.cjs': `module.exports = (half) => {
      const value = 2 * half
      return value
    }`,
}

/** Finds a line of a source file in a script, as an editor does. Lines start at 0. */
function lineInScript({ url, sourceMapURL, endLine }, file, line) {
  if (!sourceMapURL) return decodeURIComponent(url) === file ? line : -1
  const map = new SourceMap(JSON.parse(Buffer.from(sourceMapURL.split(',')[1], 'base64')))
  return Array.from({ length: endLine }, (_, at) => map.findEntry(at, 1_000)).findIndex(
    ({ originalSource = '', originalLine }) =>
      resolve(dirname(decodeURIComponent(url)), originalSource) === file && originalLine === line,
  )
}

t.test('a breakpoint in a source file stops a simulated process', async (t) => {
  const entry = entryOf(t, FILES)
  const session = new inspector.Session()
  const values = []
  inspector.open(0, '127.0.0.1')
  session.connect()
  t.teardown(() => (session.disconnect(), inspector.close()))
  session.on('Debugger.scriptParsed', ({ params }) => {
    if (!params.url.includes('gyre%20exec-')) return
    for (const [name, line] of Object.entries({ 'total.ts': 4, 'legacy.cjs': 2 })) {
      const lineNumber = lineInScript(params, join(dirname(entry), name), line)
      const location = { scriptId: params.scriptId, lineNumber }
      if (lineNumber >= 0) session.post('Debugger.setBreakpoint', { location })
    }
  })
  session.on('Debugger.paused', ({ params: { callFrames } }) => {
    const request = { callFrameId: callFrames[0].callFrameId, expression: 'value' }
    session.post('Debugger.evaluateOnCallFrame', request, (_, { result }) => {
      values.push(result.value)
    })
  })
  session.post('Debugger.enable')
  t.same(await running(t, entry), ['3 8'])
  t.same(values, [3, 8])
})
