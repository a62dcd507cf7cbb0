import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import t from 'tap'
import { run } from '../../../lib/cli/dispatch.js'
import { Entity, EntityTask, entities, memoryStore } from 'gyre/entities'
import { observe } from 'gyre/observe'
import { cluster } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import { FakeTerminal } from '../terminal.js'

const CHROMIUM = '/usr/bin/chromium'
const TOKEN = 'a-token-of-some-length'
const KEYS = Array.from({ length: 60 }, (_, i) => `user-${i}`)

class Usage extends Entity {
  state = { count: 0 }
  job = new EntityTask(
    this,
    'job',
    ({ env }) => env.work(),
    () => {},
    { runOn: 'any' },
  )
  add() {
    return ++this.state.count
  }
  start() {
    this.job.start()
  }
}

/** Starts one host for each version, with admin servers. */
async function start(t, versions, env = {}) {
  const tokenFile = join(t.testdir({ token: TOKEN }), 'token')
  chmodSync(tokenFile, 0o600)
  const members = await cluster(t, versions.length, { keys: undefined, profile: 'wan' })
  const types = members.map((member, index) => {
    member.on('fault', () => {})
    const options = {
      store: memoryStore(),
      version: versions[index],
      migrate: (state) => state,
      ring: { slots: 16 },
      env,
    }
    return entities(member, 'usage', Usage, options)
  })
  const observers = members.map((member) => observe(member, { tokenFile }))
  t.teardown(() => Promise.all(observers.map((observer) => observer.close())))
  const urls = await Promise.all(observers.map((observer) => observer.listen()))
  await until(() => types.every(({ ring }) => ring.status.settled && ring.owned.length > 0), 60_000)
  async function gyre(index, ...args) {
    const terminal = new FakeTerminal()
    const token = args[0] === 'drain' ? ['--token-file', tokenFile] : []
    const code = await run([...args, '--member', urls[index], ...token], terminal)
    return { code, text: [...terminal.lines, ...terminal.errors].join('\n') }
  }
  const callAll = () => Promise.all(KEYS.map((key) => types[0].get(key).add()))
  return { members, types, urls, gyre, callAll }
}

t.test('a canary is visible, and is drained only by force', async (t) => {
  const { members, types, urls, gyre, callAll } = await start(t, [1, 1, 2])
  await callAll()
  const slots = types[2].ring.owned.length
  t.match(
    (await gyre(0, 'status')).text,
    /version 2 on m2; version 1 on m0, m1[^]*m2 .* \d+ \(v2\)/,
  )
  t.match(await gyre(2, 'drain'), {
    code: 64,
    text: /no other available host runs version 2 of "usage".*--force/,
  })
  t.equal(members[2].self.weight, 1)
  await t.resolves(callAll())

  t.match(await gyre(2, 'drain', '--force', '--wait'), { code: 0, text: /^done on/ })
  t.equal(types[2].ring.owned.length, 0)
  members[2].setTraits({ weight: 0.0001 })
  await callAll()
  const marked = () => members[2].status().rings[0].shares.find(({ id }) => id === 'm2').markedSlots
  await until(() => marked() > 0 && marked() === types[2].ring.owned.length)
  t.ok(marked() <= slots)
  t.match(
    (await gyre(2, 'ring', 'usage')).text,
    new RegExp(`version 2 on m2 \\(${marked()} marked slots?\\)`),
  )
  const metrics = await (await fetch(`${urls[2]}metrics`)).text()
  t.match(metrics, /^gyre_ring_version\{.*ring="usage"\} 2$/m)
  t.match(metrics, new RegExp(`^gyre_ring_slots_marked\\{.*ring="usage"\\} ${marked()}$`, 'm'))
  t.match(await gyre(0, 'drain'), { code: 0 }, 'an older host can be drained')
})

t.test('drain --wait names what remains, and returns once nothing does', async (t) => {
  let finish
  const finished = new Promise((resolve) => (finish = resolve))
  let isRunning = false
  const env = { work: () => ((isRunning = true), finished) }
  const { members, types, gyre } = await start(t, [2, 2], env)
  t.notMatch((await gyre(0, 'status')).text, /version|v2/)
  await types[0].get(KEYS.find((key) => types[0].ring.owns(key))).start()
  await until(() => isRunning)
  const remaining = { code: 1, text: /has not finished[^]*running tasks of "usage": 1/ }
  t.match(await gyre(0, 'drain', '--wait', '--timeout', '1'), remaining)
  finish()
  t.match(await gyre(0, 'drain', '--wait'), { code: 0 })
  t.equal(types[0].ring.owned.length, 0)
  t.match(await gyre(1, 'drain'), { code: 64, text: /no other member can take its 16 slots/ })
  t.equal(members[1].self.weight, 1)
})

const skip = existsSync(CHROMIUM) ? false : 'needs Debian’s chromium'
t.test('the page shows a canary, and drains it only by force', { skip }, async (t) => {
  const { members, urls } = await start(t, [1, 2])
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] })
  t.teardown(() => browser.close())
  const page = await browser.newPage()
  page.on('dialog', (dialog) => void dialog.accept())
  await page.goto(urls[1])
  await page.getByText('m1 runs version 2').waitFor()
  const form = page.locator('details', { hasText: 'Manage m1' })
  await form.locator('summary').click()
  await form.getByLabel('Admin token').fill(TOKEN)
  await form.getByRole('button', { name: 'Run' }).click()
  await form.getByText('no other available host runs version 2').waitFor()
  t.equal(members[1].self.weight, 1)
  await form.getByRole('button', { name: 'Force the drain' }).click()
  await form.getByText('drain: started by m1').waitFor()
  t.equal(members[1].self.weight, 0)
})
