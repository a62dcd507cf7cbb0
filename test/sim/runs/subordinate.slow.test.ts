import { pathToFileURL } from 'node:url'
import t from 'tap'
import { startSubordinate } from '../../../sim/runs/subordinate.js'
import { entryOf } from '../exec/programs.js'

const ECHO = `import { serveParent } from '${new URL('../../../sim/runs/subordinate.ts', import.meta.url)}'
  const post = serveParent((message) => {
    if (message === 'exit') process.exit(3)
    post(message)
  })
  post('ready')`

async function startEcho(t) {
  const child = startSubordinate('process', pathToFileURL(entryOf(t, { 'echo.mjs': ECHO })))
  t.teardown(() => child.terminate())
  const next = (event) => new Promise((resolve) => child.on(event, resolve))
  await next('message')
  return { child, next }
}

t.test('a child process exchanges values that JSON would lose, and reports its exit', async (t) => {
  const { child, next } = await startEcho(t)
  const message = new Map([['limitMs', Infinity]])
  child.post(message)
  t.strictSame(await next('message'), message)
  child.post('exit')
  t.equal(await next('exit'), 3)
  t.doesNotThrow(() => child.post('late'))
})
