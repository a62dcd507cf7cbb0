import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import type { Locator } from 'playwright-core'
import type { Test } from 'tap'
import { memoryStore, queue } from 'gyre/entities'
import { joinCluster } from 'gyre'
import { observe } from 'gyre/observe'
import { until } from '../support/until.js'
import { openPage } from './browser.js'

export const TOKEN = 'a-token-of-some-length'

/**
 * Starts members with the queue "mails", and opens the status page of the first member. Until `isFixed`
 * is set, a job with `fails` waits for a retry, a job with `isBad` is set aside, and one with `hangs` hangs.
 */
export async function openQueueSite(t: Test, count: number, width: number) {
  const tokenFile = join(t.testdir({ token: TOKEN }), 'token')
  chmodSync(tokenFile, 0o600)
  const service = { isFixed: false, sent: [] as string[] }
  async function send({ subject, fails, isBad, hangs }, { signal }) {
    if (!service.isFixed && (fails ?? isBad))
      throw Object.assign(new Error(fails ?? isBad), { isBad })
    if (!service.isFixed && hangs) await new Promise((end) => signal.addEventListener('abort', end))
    else service.sent.push(subject)
  }
  const [members, queues] = [[], []]
  for (let at = 0; at < count; at++) {
    const seeds = members.slice(0, 1).map(({ self }) => self.endpoint)
    const member = await joinCluster({ id: `m${at}`, bind: '127.0.0.1:0', profile: 'lan', seeds })
    t.teardown(() => member.close())
    members.push(member.on('fault', () => {}))
    const retry = ({ isBad }) => !isBad && 600_000
    queues.push(queue(member, 'mails', send, { store: memoryStore(), retry, ring: { slots: 16 } }))
  }
  await until(() => queues.every(({ ring }) => ring.status.settled && ring.owned.length > 0))
  const server = observe(members[0], { tokenFile })
  t.teardown(() => server.close())
  const url = await server.listen()
  const page = await openPage(t, url, { viewport: { width, height: 900 }, locale: 'en-GB' })
  const view = page.getByRole('region', { name: 'Queues' })
  const dialog = page.getByRole('dialog')
  const click = (name: string, within: Locator = view) =>
    within.getByRole('button', { name, exact: true }).click()
  return Object.assign(service, {
    members,
    queues,
    url,
    tokenFile,
    page,
    view,
    jobs: page.getByRole('region', { name: 'Jobs of the key' }),
    click,
    async add(key: string, ...jobs: object[]): Promise<string[]> {
      return Promise.all(jobs.map((job) => queues[0].get(key).add(job)))
    },
    async logIn(): Promise<void> {
      await view.getByLabel('admin token').fill(TOKEN)
      await page.keyboard.press('Enter')
    },
    /** Runs an action, and waits for the texts of its confirmation and of its result. */
    async act(name: string, within: Locator, confirmation: string, result: string): Promise<void> {
      await click(`${name}…`, within)
      await dialog.getByText(confirmation).waitFor()
      await dialog.locator('.confirm').click()
      await view.getByText(`${name}: ${result}`).waitFor()
      await dialog.waitFor({ state: 'detached' })
    },
  })
}
