import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync } from 'node:fs'
import { join as pathTo } from 'node:path'
import { createInterface } from 'node:readline'
import type { Page } from 'playwright-core'
import t from 'tap'
import '../support/children.js'
import type { ClusterStatus, MemberStatus } from '../../lib/index.js'
import { join } from '../support/real-cluster.js'
import { until } from '../support/until.js'
import { startAgent } from '../support/agent.js'
import { fits, openPage, skip } from './browser.js'

// These tests open the status page of the built package in a browser, with real agent processes.

const titled = (page: Page, title: string): Promise<void> => {
  return until(async () => (await page.title()) === title, 30_000)
}

t.test('the status page marks a leaving member, and notes slow handlers', { skip }, async (t) => {
  const first = await startAgent(t, 'm0', ['--observe', '127.0.0.1:0'])
  const second = await join(t, { id: 'm1', seeds: [first.endpoint] })
  const ring = second.ring('jobs', { slots: 256, slowestMs: 120_000 })
  await until(() => ring.owned.length > 0, 30_000)
  void ring.runSlot(ring.owned[0], ({ signal }) => once(signal, 'abort'))
  void second.leave()
  const page = await openPage(t, first.url)
  await page.getByRole('row', { name: /m1.*alive, leaving.*fair share 0/ }).waitFor()
  await page.getByText('owns 0% more than its fair share').waitFor()
  t.equal(await page.getByRole('note').count(), 0)

  const added = { hasAbortedRuns: true }
  await page.route('**/status', async (route) => {
    const json = await (await route.fetch()).json()
    Object.assign(json.rings[0], added)
    await route.fulfill({ json })
  })
  await page.getByText(/A handoff has aborted a slow handler.*slowestMs/).waitFor()
  Object.assign(added, { slowHandlerMs: 15_000 })
  await page.getByText(/A handler has taken 15000 ms.*slowestMs/).waitFor()
  t.same(page.errors, [])
})

t.test('the status page asks a browser on another host for the token', { skip }, async (t) => {
  const token = 'a token of sixteen characters'
  const tokenFile = pathTo(t.testdir({ token }), 'token')
  chmodSync(tokenFile, 0o600)
  const observing = ['--observe', '127.0.0.1:0']
  const first = await startAgent(t, 'm0', [...observing, '--token-file', tokenFile])
  const second = await startAgent(t, 'm1', [...observing, '--seed', first.endpoint])
  const page = await openPage(t, 'about:blank')
  await page.setExtraHTTPHeaders({ 'x-forwarded-for': '192.0.2.1' })
  await page.goto(second.url)
  await page.getByText(/does not show its status to other hosts.*--public-status/).waitFor()
  t.equal(await page.getByLabel('Admin token').count(), 0)

  await page.goto(first.url)
  await page.getByLabel('Admin token').fill('a wrong token')
  await page.getByRole('button', { name: 'Show status' }).click()
  await page.getByText('The token is invalid.').waitFor()
  await fits(t, page)
  await page.getByLabel('Admin token').fill(token)
  await page.getByRole('button', { name: 'Show status' }).click()
  await page.getByText('2 members alive, no problems.').waitFor()
  await page.getByText('joined').first().waitFor()
  t.equal(await page.evaluate('localStorage.length + sessionStorage.length'), 0)
  t.same(page.errors, [])
})

t.test('the status page explains a crash and what to do about it', { skip }, async (t) => {
  const profile = ['--profile', 'local']
  const first = await startAgent(t, 'm0', [...profile, '--observe', '127.0.0.1:0'])
  const others = await Promise.all(
    [1, 2, 3, 4].map((i) => startAgent(t, `m${i}`, [...profile, '--seed', first.endpoint])),
  )
  const page = await openPage(t, first.url)
  await page.getByText('5 members alive, no problems.').waitFor()
  await page.getByText('All 5 responding members have the same view.').waitFor()
  await page.getByText('all slots are settled').waitFor()
  await fits(t, page)
  others[2].child.kill('SIGKILL')
  await page.getByRole('status').getByText('m3 is missing').waitFor()
  await titled(page, 'gyre: m3 is missing')
  await page.getByText(/What to do: restart the member at 127\.0\.0\.1:\d+/).waitFor()
  await page.getByRole('listitem').getByText('m3 was declared faulty').waitFor()
  await page.getByText('all slots are settled').waitFor()
  // The first focusable button must belong to the faulty member, so that it is easy to reach by
  // keyboard.
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await page
    .getByLabel('Recent events for m3')
    .getByText(/declared faulty/)
    .waitFor()
  await page.getByLabel('What if this member left?').selectOption('m1')
  await page.getByText(/\d+ slots would move/).waitFor()

  // The new member has never seen the faulty one, which must not count as a different view.
  await startAgent(t, 'm5', [...profile, '--seed', first.endpoint])
  await page.getByText('m5 joined').waitFor()
  await page.getByText('All 5 responding members have the same view.').waitFor()
  others[0].child.kill('SIGKILL')
  await page.getByText(/slots would move/).waitFor({ state: 'detached' })
  await page.getByRole('option', { name: 'm1' }).waitFor({ state: 'detached' })
  t.notMatch(await page.locator('main').textContent(), 'would move')
  t.same(page.errors, [])
})

t.test(
  'the page marks a hanging member as stale and links to other members',
  { skip },
  async (t) => {
    const dir = t.testdir({ token: 'a-token-of-some-length' })
    const token = pathTo(dir, 'token')
    chmodSync(token, 0o600)
    const flags = ['--observe', '127.0.0.1:0', '--token-file', token]
    const first = await startAgent(t, 'm0', flags)
    const other = await startAgent(t, 'm1', [...flags, '--seed', first.endpoint])
    const page = await openPage(t, first.url)
    page.on('dialog', (dialog) => void dialog.accept())
    await titled(page, 'gyre: 2 members alive, no problems.')
    const way = page.getByRole('link', { name: 'm1' })
    await way.waitFor()
    t.equal(await way.getAttribute('href'), other.url)

    await page.getByText('Manage m0').click()
    const said = page.locator('details output')
    const drain = async (): Promise<void> => {
      await page.getByLabel('Action').selectOption('drain')
      await page.getByRole('button', { name: 'Run' }).click()
    }
    await page.getByLabel('Token').fill('wrong')
    await drain()
    await said.getByText('m0 rejected "drain": the admin token is missing or invalid').waitFor()
    await page.getByLabel('Token').fill('a-token-of-some-length')
    await drain()
    await said.getByText('drain: started by m0').waitFor()
    await page.getByText('drained (this member)').waitFor()
    await page.getByRole('button', { name: 'Restore weight 1' }).click()
    await said.getByText('weight 1: done by m0').waitFor()
    await page.getByText('Weight 0:').waitFor({ state: 'detached' })

    // Simulate a background tab, in which only the page title is visible.
    await page.evaluate(`
    Object.defineProperty(document, 'hidden', { configurable: true, get: () => true })
    document.dispatchEvent(new Event('visibilitychange'))
  `)
    first.child.kill('SIGSTOP')
    await titled(page, 'gyre: no response')
    await page.getByText('No response from m0').waitFor()
    t.equal(await page.locator('main.old').count(), 1, 'the stale content is greyed out')
    t.equal(await way.getAttribute('href'), other.url)
    await drain()
    await said
      .getByText(/^drain: no response from m0 .* The action may still have been applied/)
      .waitFor()
    first.child.kill('SIGCONT')
    await page.evaluate(`
    delete document.hidden
    document.dispatchEvent(new Event('visibilitychange'))
  `)
    await page.locator('main.old').waitFor({ state: 'detached' })
    t.same(page.errors, [])
  },
)

t.test('the page handles many members with long ids, and unowned slots', { skip }, async (t) => {
  const { url } = await startAgent(t, 'm0', ['--observe', '127.0.0.1:0'])
  const page = await openPage(t, 'about:blank')
  await page.route('**/status', async (route) => {
    const status = (await (await route.fetch()).json()) as ClusterStatus
    const [self] = status.members
    const members = Array.from({ length: 200 }, (_, i): MemberStatus => {
      const state = i === 150 ? 'faulty' : 'alive'
      // On a busy machine the real member may be degraded, which would change the order of the rows.
      const member = { ...self, degraded: false, state } as const
      return { ...member, id: `checkout-7d9f8b6c5d-${i}`, zone: `zone-${i % 3}` }
    })
    const lost = {
      help: 'gyre forget checkout-7d9f8b6c5d-150',
      members: ['checkout-7d9f8b6c5d-150'],
    }
    const trouble = { urgent: true, effect: 'x', sinceMs: 5_000, ...lost }
    const troubles = [{ ...trouble, code: 'SLOTS_UNOWNED', message: '40 slots have no owner' }]
    await route.fulfill({ json: { ...status, members, troubles, open: true } })
  })
  await page.goto(url)
  await page.getByRole('status').getByText('40 slots have no owner').waitFor()
  await titled(page, 'gyre: 40 slots have no owner')
  await page.getByText('What to do: gyre forget checkout-7d9f8b6c5d-150.').waitFor()
  await page.getByText('Open to the network: any process that can reach a member').waitFor()
  await fits(t, page)
  const rows = await page.locator('tbody th button .unseen').allTextContents()
  t.equal(rows.length, 40)
  const ids = [150, 0, 3, 6, 9, 12].map((i) => `checkout-7d9f8b6c5d-${i}`)
  t.same(
    rows.slice(0, 6),
    ids,
    'unhealthy members come first, followed by the others in numeric order',
  )
  await page.getByRole('button', { name: 'Show more' }).click()
  await page.locator('tbody th button').nth(199).waitFor()
  t.same(page.errors, [])
})

t.test('the page of a fleet names a lost zone, and groups the versions', { skip }, async (t) => {
  const { url } = await startAgent(t, 'm0', ['--observe', '127.0.0.1:0'])
  const page = await openPage(t, 'about:blank')
  await page.route('**/status', async (route) => {
    const status = (await (await route.fetch()).json()) as ClusterStatus
    const members = Array.from({ length: 100 }, (_, i) => {
      const state = i % 3 === 1 ? 'faulty' : 'alive'
      return { ...status.members[0], id: `m${i}`, zone: `zone-${i % 3}`, degraded: false, state }
    })
    const shares = members
      .filter(({ state }) => state === 'alive')
      .map(({ id }, i) => ({
        id,
        owned: 1,
        due: 1,
        version: i < 60 ? 1 : 2,
        markedSlots: +(i > 60),
      }))
    const ring = { name: 'feeds', mode: 'available', slots: 67, voters: [], shares, runningKeys: 5 }
    await route.fulfill({ json: { ...status, members, rings: [ring] } })
  })
  await page.goto(url)
  await page.getByText('Needs attention 33 of 33 in zone-1').waitFor()
  await page.getByText("With more than 50 members, only this member's keys are shown.").waitFor()
  t.same(await page.getByText(/runs? version/).allTextContents(), [
    'm0, m2, m3 and 57 more run version 1.',
    'm90, m92, m93 and 4 more run version 2, and own 6 marked slots.',
  ])
  await fits(t, page)
  t.same(page.errors, [])
})

t.test(
  'the status page shows the figures of entities, and a name stays text',
  { skip },
  async (t) => {
    const first = await startAgent(t, 'm0', ['--observe', '127.0.0.1:0'])
    const status = (await (await fetch(`${first.url}status`)).json()) as ClusterStatus
    const page = await openPage(t, first.url)
    const commitMs = { count: 4, sum: 10, max: 4, atMost: [] }
    const gauges = { active: 12, slotsWithoutBackup: 3, slotsWaiting: 0 }
    const adapters = [
      {
        adapter: 'entities',
        name: '<i>carts',
        gauges,
        counters: { calls: 7 },
        histograms: { commitMs },
      },
    ]
    await page.route('**/status', (route) => route.fulfill({ json: { ...status, adapters } }))
    await page.getByRole('heading', { name: 'Entities <i>carts' }).waitFor()
    const texts = (selector: string) => page.locator(selector).allTextContents()
    const figures = ['Active12', 'Slots without backup3', 'Slots waiting0', 'Calls7']
    t.same(await texts('.figures > div'), [...figures, 'Commit time, mean2.5 ms'])
    t.same(await texts('.figures > .bad'), [figures[1]])
    await fits(t, page)
    t.same(page.errors, [])
  },
)

t.test('the status page explains withdrawals, and a name stays text', { skip }, async (t) => {
  const cluster = await join(t, { id: 'm0' })
  const peer = await join(t, { id: 'm1', seeds: [cluster.self.endpoint] })
  const rings = [cluster, peer].map((one) => one.ring('<i>jobs', { slots: 4 }))
  const agent = await startAgent(t, 'm2', ['--observe', '127.0.0.1:0'])
  const page = await openPage(t, agent.url)
  await page.route('**/status', (route) => route.fulfill({ json: cluster.status() }))
  await Promise.all(rings.map((ring) => ring.settled()))
  for (const ring of rings) ring.setWithdrawn(true)
  await page.getByText('No host can take the slots of ring <i>jobs').waitFor()
  await page.getByText(/No slots of ring <i>jobs .* this member, because .*setWithdrawn/).waitFor()
  await page.getByText('m1 has withdrawn from ring <i>jobs').waitFor()
  await page.getByRole('row', { name: /m1 alive, withdrawn/ }).waitFor()
  await fits(t, page)
  t.same(page.errors, [])
})

t.test('the status page shows running keys, a missing list and a leader', { skip }, async (t) => {
  const agent = await startAgent(t, 'm9', ['--observe', '127.0.0.1:0'])
  const clusters = await Promise.all(
    ['m0', 'm1'].map((id) => join(t, { id, seeds: [agent.endpoint], minMembers: 3 })),
  )
  const rings = clusters.map((cluster) => cluster.ring('feeds', { slots: 4 }))
  for (const cluster of clusters) cluster.ring('leader', { slots: 1 })
  // A member without a list takes no slots, but keeps those that it already has.
  await until(() => rings.every((ring) => ring.status.settled && ring.owned.length > 0))
  const lists = rings.map((ring) => ring.eachKey(({ signal }) => once(signal, 'abort')))
  const keys = Array.from({ length: 100 }, (_, at) => `feed-${at}`)
  lists[0].set(keys)
  const page = await openPage(t, agent.url)
  await page.route('**/status', (route) => route.fulfill({ json: clusters[0].status() }))
  await page.getByText('No list of keys has been set on m1').waitFor()
  await page.getByText('no problems, but a list of keys is missing.').waitFor()
  await page.getByRole('row', { name: /^m1 .* no list/ }).waitFor()
  await fits(t, page)
  lists[1].set(keys)
  await page.getByText('No list of keys').waitFor({ state: 'detached' })
  await until(async () => {
    const cells = await page.locator('td.number:not(.wide)').allTextContents()
    return `${cells}` === `${rings.map((ring) => keys.filter((key) => ring.owns(key)).length)},`
  }, 30_000)
  const leader = page.locator('section', { hasText: 'Ring leader' })
  await leader.getByText('available, 1 slot: the slot is settled').waitFor()
  await leader.getByText(/The owner is m[01]\./).waitFor()
  t.notMatch(await leader.textContent(), 'fair share')
  t.same(page.errors, [])
})

t.test('the page of the demo finds the owner of a key in each ring', { skip }, async (t) => {
  const args = ['dist/lib/cli/main.js', 'demo-member', '--id', 'member-1', '--observe']
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => child.kill('SIGKILL'))
  const reports: Record<string, string>[] = []
  createInterface({ input: child.stdout }).on('line', (line) => reports.push(JSON.parse(line)))
  await until(() => reports.some(({ url }) => url))
  const page = await openPage(t, reports.find(({ url }) => url)?.url as string)
  for (const index of [0, 1]) {
    const form = page.locator('form', { hasText: 'Who owns this key?' }).nth(index)
    await form.getByRole('textbox').fill('a/b ?&')
    await form.getByRole('button').click()
    await form.getByText(/^member-1 at .* owns key "a\/b \?&" in slot \d+/).waitFor()
  }
  t.same(page.errors, [])
})
