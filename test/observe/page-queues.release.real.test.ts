import t from 'tap'
import { Entity, EntityTask, entities, memoryStore } from 'gyre/entities'
import { observe } from 'gyre/observe'
import { run } from '../../lib/cli/dispatch.js'
import { FakeTerminal } from '../cli/terminal.js'
import { keyOn } from '../entities/members.js'
import { saveScreenshot } from '../support/screenshot.js'
import { until } from '../support/until.js'
import { openPage, skip } from './browser.js'
import { openQueueSite } from './queue-site.js'

const FULL = '552 the mailbox is full'
const mails = (count: number, more = {}) =>
  Array.from({ length: count }, (_, at) => ({ subject: `Invoice ${at + 1}`, ...more }))

t.test('queues are shown and operated', { skip, timeout: 280_000 }, async (t) => {
  const site = await openQueueSite(t, 3, 1_280)
  const { page, view, jobs, queues, members, add, act, click } = site
  const ofQueue = view.getByRole('group', { name: 'Queue actions' })
  const ofKey = jobs.getByRole('group', { name: 'Key actions' })
  const rowOf = (hasText: string) => view.getByRole('row').filter({ hasText })
  const cells = async () =>
    (await rowOf('mails').getByRole('cell').allTextContents()).slice(1, 5).join()
  const expectCounts = (text: string) => until(async () => (await cells()) === text, 30_000)
  const gyre = async (line: string): Promise<string> => {
    const terminal = new FakeTerminal()
    const flags = ['--member', site.url, '--token-file', site.tokenFile]
    const code = await run(['queues', ...line.split(' '), ...flags], terminal)
    return `${code} ${[...terminal.lines, ...terminal.errors].join('\n')}`
  }
  /** No table may be hidden or cut off, and the page must not scroll sideways. */
  const checkLayout = async (t, width: number): Promise<void> => {
    t.equal(await page.evaluate('document.documentElement.scrollWidth'), width)
    const hidden = await view.locator('.scroll').evaluateAll((boxes) => {
      const own = boxes.filter((box) => !box.closest('details'))
      return own.map((box) => (box.clientWidth > 0 ? box.scrollWidth - box.clientWidth : -1))
    })
    t.same(new Set(hidden), new Set([0]), `${width}: ${hidden}`)
  }
  await site.logIn()

  for (const width of [1_280, 960, 390]) {
    await t.test(`each view and action works at ${width} px`, async (t) => {
      await page.setViewportSize({ width, height: 900 })
      await add('bob@example.com', { subject: 'Report', hangs: true })
      const aside = await add(
        'ann@example.com',
        ...mails(3, { isBad: '550 the attachment is too large' }),
      )
      const [current, ...waiting] = await add(
        'ann@example.com',
        { subject: 'Welcome', fails: FULL },
        ...mails(24),
      )
      await add('eve@example.com', ...mails(2, { isBad: '550 no such user' }))
      await expectCounts('24,1,1,5')
      await rowOf('bob@')
        .getByText(/running for \d+ s/)
        .waitFor()
      await rowOf('bob@').getByText('oldest job, longest attempt').waitFor()
      await rowOf('ann@').getByText('longest backlog').waitFor()
      await click('ann@example.com')
      t.match(
        await jobs.locator('dl').textContent(),
        new RegExp(`${current}.*Attempts1Error${FULL}Next attempt.*in 9 min.*Welcome`),
      )
      const list = jobs.getByRole('group', { name: 'Waiting jobs' })
      t.same(await list.getByRole('rowheader').allTextContents(), waiting.slice(0, 20))
      await saveScreenshot(view, `queue-${width}`)
      await click('Next page', list)
      await list.getByText(waiting[23]).waitFor()
      t.same(await list.getByRole('rowheader').allTextContents(), waiting.slice(20))
      await checkLayout(t, width)
      if (width === 1_280)
        for (const line of ['list', 'show mails', 'show mails ann@example.com'])
          t.comment(await gyre(line))
      await click('Previous page', list)
      await list.getByText(waiting[0]).waitFor()

      await act('Retry now', ofKey, '1 job will be retried', 'retried 1 job')
      await jobs.getByText('failing (2 attempts)').waitFor()
      await act('Pause', ofQueue, '25 jobs and all new jobs will wait', '25 jobs must wait')
      await act('Discard', rowOf(aside[1]), '1 job will be deleted', 'discarded 1 job')
      await act('Replay', rowOf(aside[0]), '1 job will be added', 'replayed 1 job')
      await act('Set aside', ofKey, current, 'set aside 1 job')
      await rowOf(current).getByText(FULL, { exact: true }).waitFor()
      await act('Replay all', ofKey, '2 jobs will be added', 'replayed 2 jobs')
      await expectCounts('27,1,0,2')
      await act('Replay all', ofQueue, '2 jobs will be added', 'replayed 2 jobs')
      await act('Clear the key', ofKey, '27 jobs will be deleted', 'deleted 27 jobs')
      await expectCounts('2,1,0,0')
      await act('Resume', view, '2 jobs will start', '2 jobs can start')
      await expectCounts('0,1,0,2')
      await act('Discard all', ofQueue, '2 jobs will be deleted', 'discarded 2 jobs')
      await click('bob@example.com')
      await act('Set aside', ofKey, '1 job will be aborted', 'set aside 1 job')
      await act('Discard all', ofKey, '1 job will be deleted', 'discarded 1 job')
      await rowOf('mails').getByText('✓ healthy').waitFor()
      t.same([site.sent, await Array.fromAsync(queues[0].keys())], [[], []])
      await click('Close')
    })
  }

  await page.setViewportSize({ width: 1_280, height: 900 })

  await t.test('the command offers the same actions', async (t) => {
    const [bad] = await add('ann', ...mails(3, { isBad: 'bad' }))
    const [current] = await add('ann', { fails: FULL }, ...mails(1_200))
    await expectCounts('1,200,0,1,3')
    t.match(await gyre('list'), /^0 .*\n {2}mails +1,200 +0 +1 +3 /)
    t.equal((await gyre('show mails ann --all')).match(/Invoice/g).length, 1_203)
    t.match(
      await gyre('pause mails --reason upgrade'),
      /^0 .*paused, so 1,201 of its jobs must wait$/,
    )
    t.match(await gyre(`discard mails ann ${bad}`), /^0 mails\("ann"\): discarded 1 job$/)
    t.match(await gyre(`set-aside mails ann ${bad}`), /^1 .*not the key's current job$/)
    t.match(await gyre(`set-aside mails ann ${current} --json`), /^0 {.*"changed":1/)
    await expectCounts('1,200,0,0,3')
    t.match(
      await gyre('replay mails'),
      /^1 .*would replay 3 jobs.*\n {2}gyre queues replay mails --yes /,
    )
    t.match(await gyre('replay mails --yes'), /^0 .*replayed 3 jobs$/)
    await expectCounts('1,203,0,0,0')
    t.match(await gyre('clear mails ann'), /^1 .*would delete 1203 jobs/)
    t.match(await gyre('clear mails ann --yes'), /^0 .*deleted 1203 jobs$/)
    t.match(await gyre('resume mails'), /^0 .*resumed/)
    t.match(await gyre('resume mails'), /^1 .*is not paused/)
    t.match(await gyre('pause mail'), /^64 .*found no queue "mail"; the queues are: "mails"/)
    t.match(await gyre('retry mails ann'), /^64 .*expected retry QUEUE KEY ID/)
    t.match(await gyre('show mails ann --quoted'), /^64 .*expected a key as JSON/)
  })

  await t.test('a dialog that has outlived its job changes nothing', async (t) => {
    const [first, second] = await add('eve', ...mails(2, { fails: FULL }))
    await click('eve')
    await click('Set aside…', ofKey)
    await gyre(`set-aside mails eve ${first}`)
    await jobs.locator('dl').getByText(second).waitFor()
    await page.locator('dialog .confirm').click()
    await jobs.getByText('nothing changed').waitFor()
    t.match(await queues[0].get('eve').status(), { jobs: 1, failed: 1 })
    await gyre('clear mails eve --yes')
  })

  await t.test(
    'a failover shows no wrong count, and an action waits for the new owner',
    async (t) => {
      const key = keyOn(queues[2])
      const [, current] = await add(key, { isBad: 'bad' }, { fails: FULL }, ...mails(9))
      await expectCounts('9,0,1,1')
      await click(key)
      await click('Retry now…', ofKey)
      await members[2].close()
      await page.locator('dialog .confirm').click()
      const seen = new Set<string>()
      const retried = jobs.getByText('failing (2 attempts)')
      const look = async () => {
        const text = await cells()
        if (!text.startsWith('≥')) seen.add(text)
        return text
      }
      await until(async () => {
        await look()
        if (await page.getByRole('dialog').getByRole('alert').isVisible())
          await page.locator('dialog .confirm').click()
        return retried.isVisible()
      }, 60_000)
      // The failover can end between two polls, so a further job proves that the counts are current.
      const [latest] = await add(key, ...mails(1))
      await jobs.getByText(latest).waitFor()
      await until(async () => (await look()) === '10,0,1,1', 60_000)
      t.same([...seen.difference(new Set(['9,0,1,1']))], ['10,0,1,1'])
      t.match(await jobs.locator('dl').textContent(), new RegExp(`${current}.*${FULL}`))
      await act('Clear the key', ofKey, '12 jobs will be deleted', 'deleted 12 jobs')
    },
  )

  await t.test('the tables of a failing entity type are visible at each width', async (t) => {
    class Invoice extends Entity {
      state = {}
      task = new EntityTask(this, 'print', () => Promise.reject(new Error('no paper')))
      post() {
        this.task.start()
      }
    }
    const [invoices] = members
      .slice(0, 2)
      .map((one) => entities(one, 'invoices', Invoice, { store: memoryStore() }))
    for (const key of 'abcdefghijkl') await invoices.get(key).post()
    const types = page.getByRole('region', { name: 'Entities' })
    await types.getByText('tasks that keep failing').waitFor()
    for (const width of [390, 960, 1_280]) {
      await page.setViewportSize({ width, height: 900 })
      for (const name of ['Methods', 'Task runs'])
        t.ok(await types.getByRole('table', { name }).isVisible(), `${name} at ${width} px`)
    }
    t.equal(
      await types
        .locator('.scroll')
        .first()
        .evaluate((box) => box.scrollWidth - box.clientWidth),
      0,
    )
    await saveScreenshot(page.locator('body'), 'failing-type')
  })

  await t.test('the page of a member without a token does not ask for one', async (t) => {
    const server = observe(members[1])
    t.teardown(() => server.close())
    const other = await openPage(t, await server.listen())
    await other.getByRole('region', { name: 'Queues' }).getByText('has no admin token').waitFor()
    t.equal(await other.getByLabel('admin token').count(), 0)
  })
  t.same(page.errors, [])
})
