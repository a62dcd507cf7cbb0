import { execFileSync } from 'node:child_process'
import t from 'tap'
import { run } from '../../lib/cli/dispatch.js'
import { FakeTerminal } from '../cli/terminal.js'
import { until } from '../support/until.js'
import { skip } from './browser.js'
import { openQueueSite } from './queue-site.js'

const TEXT = `<img src=x> "it's" $(id) \u001b[2J\n\u202e`

t.test('a blocked key is found and repaired, and its texts stay text', { skip }, async (t) => {
  const site = await openQueueSite(t, 1, 390)
  const { page, view, jobs, url, tokenFile } = site
  const key = `-${TEXT}`
  const [first] = await site.add(key, { subject: TEXT, fails: TEXT }, { subject: 'second' })

  await t.test('only the counts are public', async (t) => {
    await view.getByText('✕ failing').waitFor()
    for (const path of ['status', 'entities', 'cluster', 'metrics'])
      t.notMatch(await (await fetch(url + path)).text(), 'img src', path)
    const body = JSON.stringify({ type: 'mails', key, action: 'clear' })
    const responses = await Promise.all([
      fetch(`${url}queues/keys?type=mails`),
      fetch(`${url}queues/jobs?${new URLSearchParams({ type: 'mails', key })}`),
      fetch(`${url}queues/change`, { method: 'POST', body }),
    ])
    t.same(
      responses.map(({ status }) => status),
      [401, 401, 401],
    )
  })

  await t.test('a shell passes the key of an advised command on unchanged', async (t) => {
    let args = ['queues', 'show', 'mails', '--member', url, '--token-file', tokenFile]
    for (const verb of ['show', 'retry', undefined]) {
      const terminal = new FakeTerminal()
      t.equal(await run(args, terminal), 0, terminal.errors.join())
      t.notMatch(terminal.lines.join(' '), /[\p{Cc}\u202e]/u)
      const advice = terminal.lines.find((line) => line.startsWith(`  gyre queues ${verb} `))
      if (verb === undefined) t.match(terminal.lines, [/: retried 1 job$/])
      else {
        const script = `gyre() { printf '%s\\n' "$@"; }; ${advice}`
        args = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trim().split('\n')
      }
    }
  })

  await site.logIn()
  await view.getByRole('button', { name: /img src/ }).click()
  await jobs.getByText(first).waitFor()
  t.equal(await jobs.locator('dd .bad').textContent(), TEXT)
  await site.act('Set aside', jobs, '1 job will be aborted and kept', 'set aside 1 job')
  await until(() => site.sent.length === 1)
  site.isFixed = true
  await site.act('Replay', jobs, '1 job will be added', 'replayed 1 job')
  await until(() => site.sent.length === 2)
  t.same([site.sent, await page.locator('img').count(), page.errors], [['second', TEXT], 0, []])
})
