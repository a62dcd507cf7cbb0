import t from 'tap'
import { PrimaryKeyCheck } from '../../../../lib/databases/postgres/store/primary-key-check.js'
import type { AdapterStatus } from '../../../../lib/index.js'
import { useVirtualTimers } from '../../../support/virtual-timers.js'

// clients/runbook.release.real.test.ts removes the primary key on a real server.

t.test('a missing primary key is listed until it returns or the type closes', async (t) => {
  const advance = useVirtualTimers(t)
  const server = { hasKey: false, checks: 0 }
  const check = new PrimaryKeyCheck(async (text) => {
    if (/^\d/.test(text)) throw Object.assign(new Error(text), { code: text })
    if (!text.includes('pg_index')) return { rows: [] }
    server.checks++
    return { rows: server.hasKey ? [] : [{ primary_key: 'missing' }] }
  }, 'shop')
  const reports = new Set<() => AdapterStatus>()
  const addStatus = (report: () => AdapterStatus) => {
    reports.add(report)
    return () => void reports.delete(report)
  }
  const [closeCarts] = ['carts', 'stock', 'gyre:tokens'].map((type) => {
    return check.subscribe(type, { addStatus })
  })
  const typesAfter = async (ms: number, text: string): Promise<string[]> => {
    await advance(ms)
    await check.query(text, []).catch(() => {})
    await advance(0)
    return [...reports].map((report) => report().name)
  }
  t.same(await typesAfter(1_000, 'select'), [])
  t.same(await typesAfter(0, '23505'), [])
  t.same(await typesAfter(0, '42P10'), ['carts', 'stock'], 'a symptom starts a check early')
  t.match([...reports][0]().problems, [{ message: /table shop has no primary key/, urgent: true }])
  t.same(await typesAfter(10_000, 'select'), ['carts', 'stock'])
  closeCarts()
  server.hasKey = true
  t.same(await typesAfter(9_000, 'select'), ['stock'])
  t.same(await typesAfter(1_000, 'select'), [])
  t.equal(server.checks, 3)
})
