import t from 'tap'
import { type Members, errorOf, never, withMembers } from '../members.js'
import { Job, Site } from '../../support/failing-jobs.js'

/** Starts two hosts and a web process. `editors` receives each host that reads the rules from now on. */
async function start(members: Members) {
  const { world } = members
  const [editors, hung] = [[] as number[], new Set<number>()]
  const env = Object.assign(new Site(), { hangs: true })
  const hosts = [0, 1].map((index) => {
    const open = (context: any) => {
      const table = world.node(index).store.entities.open(context)
      const load = (key: string) => {
        if (key === 'gyre:rules') editors.push(index)
        return hung.has(index) ? never<never>() : table.load(key)
      }
      return { ...table, load }
    }
    return members.openOn(index, 'jobs', Job, { env, store: { open } })
  })
  const web = members.openOn(2, 'jobs', Job, { host: false, store: undefined, ring: undefined })
  await world.sleep(3_000)
  editors.length = 0
  await web.tasks.resume()
  const [first] = editors.splice(0)
  return { hosts, web, editors, hung, first }
}

t.test('an operation on rules avoids a host that is leaving', (t) => {
  return withMembers(3, async (members, world) => {
    const { hosts, web, editors, first } = await start(members)
    const { ring } = hosts[first]
    ring.on('release', () => world.sleep(3_000))
    const leaving = members.clusters[first].leave()
    await world.sleep(1_000)
    t.notOk(ring.closed)
    await web.tasks.limit({ running: 5 })
    t.equal(editors[0], 1 - first)
    await leaving
  })
})

t.test('a host that leaves during an operation on rules does not blame its store', (t) => {
  return withMembers(3, async (members, world) => {
    const { hosts, web, hung, first } = await start(members)
    hung.add(first)
    const [forwarded, direct] = [web, hosts[first]].map(({ tasks }) => errorOf(tasks.pause()))
    await world.sleep(100)
    await members.clusters[first].leave()
    t.equal(await forwarded, undefined)
    t.match(await direct, { code: 'CLOSED', message: /repeat the operation on another member/ })
  })
})
