import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { run } from '../../lib/cli/dispatch.js'
import { entities, memoryStore } from '../../lib/entities/index.js'
import { checkDrain } from '../../lib/observe/drain-check.js'
import { TOKEN, startAdminServer } from '../support/admin-server.js'
import { Job, Site } from '../support/failing-jobs.js'
import { freePort } from '../support/free-port.js'
import { cluster } from '../support/real-cluster.js'
import { until } from '../support/until.js'
import { FakeTerminal } from './terminal.js'

// A command exits with 0 only if it has done its job.

async function start(t, count) {
  const members = await cluster(t, count, { profile: 'wan' })
  for (const member of members) member.on('fault', () => {})
  const { url, tokenFile } = await startAdminServer(t, members[0], t.testdir())
  /** Resolves with the exit code, followed by the output. */
  const gyre = async (line, member = url) => {
    const terminal = new FakeTerminal()
    const code = await run(
      [...line.split(' '), '--member', member, '--token-file', tokenFile],
      terminal,
    )
    return `${code} ${[...terminal.lines, ...terminal.errors].join('\n')}`
  }
  const post = (path) =>
    fetch(url + path, { method: 'POST', headers: { authorization: `Bearer ${TOKEN}` } })
  return { members, url, gyre, post }
}

t.test('a drain succeeds only once the slots have moved', async (t) => {
  const { members, gyre } = await start(t, 2)
  members[1].setTraits({ weight: 0 })
  const leaders = members.map((member) => member.ring('leader', { slots: 1 }))
  await until(() => leaders[0].owned.length === 1 && members[0].member('m1').weight === 0)
  const refusal = /^64 .*no other member can take its 1 slot of ring "leader"/
  t.match(await gyre('drain'), refusal)
  t.match(await gyre('weight 0'), refusal)
  t.equal(members[0].self.weight, 1)
  t.match(
    await gyre('drain --force'),
    /^0 the weight is 0, but the member keeps its slots of "leader"/,
  )
  t.match(
    await gyre('status'),
    /no problems, but no member can take the slots[^]*m0 +alive, draining/,
  )
  t.match(await gyre('drain --force --wait --timeout 1'), /^1 the drain has not finished/)

  await gyre('weight 1000000')
  members[1].setTraits({ weight: 0.001 })
  await until(() => members[0].member('m1').weight > 0 && leaders[0].status.shares.length === 2)
  leaders[0].each(({ signal }) => once(signal, 'abort').then(() => sleep(300)))
  t.match(await gyre('drain'), /^0 done/, 'a member without slots can be the heir')
  t.equal(leaders[0].owned.length, 0)
})

t.test('a leave succeeds only once the member has left', async (t) => {
  const { members, gyre } = await start(t, 1)
  const ring = members[0].ring('jobs', { slots: 1 })
  let isWorking = false
  ring.each(({ signal }) => ((isWorking = true), once(signal, 'abort').then(() => sleep(300))))
  await until(() => isWorking)
  t.match(await gyre('leave'), /^0 done/)
  t.equal(members[0].phase, 'closed')
})

t.test('the status fails for the workers of another member', async (t) => {
  const { members, url, gyre } = await start(t, 2)
  t.match(await gyre('status'), /^0 /)
  const ring = members[1].ring('feeds', { slots: 4 })
  ring.each(() => Promise.reject(new Error('a bad release')))
  await until(() => members[1].status().troubles.some(({ code }) => code === 'WORKERS_FAILING'))
  t.match(await gyre('status'), /^1 [^]*m1: \d of the workers in ring "feeds" keeps? failing/)
  const terminal = new FakeTerminal()
  const watching = run(['top', '--member', url], terminal)
  await until(() => terminal.lines.some((line) => /m1: \d of the workers/.test(line)))
  terminal.interrupt()
  await watching
  t.match(await gyre('status --json'), /^1 \{[^\n]*$/, 'the JSON describes one member')
  t.match(await gyre('owner feeds 42'), /^0 m1 .* owns key "42".*\nm1 .* owns the integer key 42/)
  t.match(await gyre('owner fedes 42'), /^64 .*no live member has opened ring "fedes"/)
})

t.test('a slot without an owner fails the lookup of its keys', async (t) => {
  const { members, gyre } = await start(t, 1)
  const leases = { acquire: async () => ({ slots: [], seen: 0n }) }
  members[0].ring('leader', { slots: 1, mode: 'lease', leases })
  t.match(await gyre('owner leader a'), /^1 .*no member owns key "a" in slot 0/)
})

t.test('a misspelt name is no success', async (t) => {
  const { members, gyre } = await start(t, 1)
  const options = { store: memoryStore({ minMembers: 1 }), env: new Site(), ring: { slots: 4 } }
  const jobs = entities(members[0], 'jobs', Job, options)
  await jobs.ring.settled()
  for (const verb of ['pause', 'limit --running 1', 'list', 'retry', 'cancel']) {
    t.match(await gyre(`tasks ${verb} jobs --name rnu`), /^64 .*declare no task "rnu"/s, verb)
    t.match(await gyre(`tasks ${verb} jobs --name run`), /^0 /, `${verb}, before any task has run`)
  }
  await t.rejects(jobs.tasks.pause({ name: 'next' }), { code: 'BAD_OPTION' })
  t.match(await gyre('tasks pause jobs --name next --allow-unknown-name'), /^0 /)
  t.match(await gyre('tasks resume jobs --name next'), /^0 /)
  await gyre('tasks pause jobs')
  t.match(await gyre('status'), /^0 [^]*no problems, but all tasks of "jobs" are paused/)

  for (const line of [
    'retry jobs ann',
    'cancel jobs ann alarm',
    'resend jobs ann all',
    'delete jobs ann',
  ])
    t.match(await gyre(`entities ${line}`), /^1 nothing changed/, line)
  t.match(await gyre('state colour'), /^1 /)
  t.match(await gyre('unset colour'), /^64 .*has no entry "colour"/)
  await gyre('set colour red')
  for (const line of ['state colour', 'unset colour']) t.match(await gyre(line), /^0 /)
})

t.test('a rule for a group without tasks is no success', async (t) => {
  const { members, gyre } = await start(t, 1)
  const store = memoryStore({ minMembers: 1 })
  const options = { store, env: new Site(), ring: { slots: 4 }, taskGroup: (key) => key }
  const jobs = entities(members[0], 'jobs', Job, options)
  await jobs.get('acme').submit()
  await until(async () => (await jobs.get('acme').status()) === 'failed')
  for (const verb of ['pause', 'limit --running 1']) {
    const command = `tasks ${verb} jobs --group`
    t.match(await gyre(`${command} amce`), /^1 .*no task was found in the group "amce"/s, verb)
    t.match(await gyre(`${command} acme`), /^0 /, 'a task that only the store knows suffices')
    t.match(await gyre(`${command} new --allow-unknown-name`), /^0 /)
  }
  for (const line of ['resume jobs', 'limit jobs --running default'])
    t.match(await gyre(`tasks ${line} --group amce`), /^0 /, 'the rule can be removed')
})

t.test('a query fails if any handler fails', async (t) => {
  const { members, gyre, post } = await start(t, 2)
  members[0].handle('ping', () => Buffer.from('pong'))
  t.match(await gyre('query ping'), /^0 /, 'not every member needs a handler')
  t.equal((await post('actions/query?topic=ping')).status, 200)
  members[1].handle('ping', () => Promise.reject(new Error('the disk is full')))
  t.match(await gyre('query ping'), /^1 [^]*m1: failed/)
  t.equal((await post('actions/query?topic=ping')).status, 503)
})

t.test('the response of another kind of server is no success', async (t) => {
  const { gyre } = await start(t, 1)
  const server = createServer((_, response) => response.end('welcome')).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  for (const line of ['weight 2', 'metrics'])
    t.match(
      await gyre(line, `127.0.0.1:${server.address().port}`),
      /^1 .*is not a gyre admin server/,
    )
})

t.test('the members of one agent cannot take the slots of each other', async (t) => {
  const { members } = await start(t, 2)
  const rings = members.map((member) => member.ring('jobs', { slots: 4 }))
  await until(() => rings[0].status.shares.length === 2 && rings[0].status.settled)
  checkDrain(members[0].status(), ['m0'])
  t.throws(() => checkDrain(members[0].status(), ['m0', 'm1']), /can take its 4 slots/)
})

t.test('gyre top fails if it could not reach its member', async (t) => {
  const terminal = new FakeTerminal()
  const running = run(['top', '--member', `http://127.0.0.1:${await freePort()}`], terminal)
  await until(() => terminal.lines.some((line) => line.includes('cannot reach')))
  terminal.interrupt()
  t.equal(await running, 1)
})

t.test('the status fails while the keys of another member have no workers', async (t) => {
  const { members, gyre } = await start(t, 2)
  const rings = members.map((member) => member.ring('feeds', { slots: 16 }))
  await until(() => rings.every((ring) => ring.status.settled && ring.owned.length > 0))
  const runKeys = (ring) => ring.eachKey(({ signal }) => once(signal, 'abort')).set(['a'])
  runKeys(rings[0])
  t.match(await gyre('status'), /^1 [^]*m1: the keys in \d+ slots? of ring "feeds" have no workers/)
  runKeys(rings[1])
  t.match(await gyre('status'), /^0 /)
})
