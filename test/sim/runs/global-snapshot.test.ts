import events from 'node:events'
import fs from 'node:fs'
import http from 'node:http'
import t from 'tap'
import { GlobalSnapshot } from '../../../sim/runs/global-snapshot.js'

t.test('a snapshot detects changes to globals, built-in modules and their settings', async (t) => {
  const changes = [
    [globalThis, 'earlier', 1],
    [globalThis, Symbol('singleton'), 1],
    [globalThis, 'fetch', String],
    [Math, 'random', String],
    [Error, 'stackTraceLimit', 3],
    [fs.promises, 'readFile', String],
    [http.Server.prototype, 'close', String],
    [http, 'globalAgent', {}],
    [events, 'defaultMaxListeners', 3],
  ]
  const snapshot = new GlobalSnapshot([])
  const detected = changes.map(([of, key, value]) => {
    const before = of[key]
    of[key] = value
    const { hasChanged } = snapshot
    if (before === undefined) delete of[key]
    else of[key] = before
    return [key, hasChanged, snapshot.hasChanged]
  })
  t.same(
    detected,
    changes.map(([, key]) => [key, true, false]),
  )
})

t.test('a setting whose getter throws is unchanged until it has a value', async (t) => {
  let stored
  const settings = {
    get url() {
      return new URL(stored).href
    },
    set url(value) {
      stored = value
    },
  }
  const snapshot = new GlobalSnapshot([settings])
  const before = snapshot.hasChanged
  settings.url = 'http://db.test'
  t.same([before, snapshot.hasChanged], [false, true])
})
