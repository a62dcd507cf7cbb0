import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulate } from 'gyre/sim'
import * as next from '../src/visits.js'
import * as deployed from '../deployed/visits.js'

type Release = typeof deployed | typeof next

test('the new code can replace the deployed code under load, and be rolled back', async () => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const open = (release: Release, i: number) => {
      const node = world.node(i)
      const store = { ...node.store.entities, shared: true }
      return node.run(() => release.openVisits(clusters[i], store))
    }
    const hosts = clusters.map((_, i) => open(deployed, i))
    const counts: number[] = []

    // Calls all earlier users and ten new ones through one host, and checks every result.
    async function load(i: number) {
      counts.push(...Array(10).fill(0))
      for (const user of counts.keys()) {
        assert.equal(await hosts[i].get(`user-${user}`).add(), ++counts[user])
        await world.sleep(50)
      }
    }
    async function restart(release: Release, i: number) {
      await clusters[i].leave()
      world.kill(i)
      clusters[i] = await world.join(i)
      hosts[i] = open(release, i)
      await hosts[i].ring.settled()
    }
    async function rollTo(release: Release) {
      for (const i of hosts.keys()) {
        await Promise.all([restart(release, i), load((i + 1) % 3)])
        await load(i)
      }
    }
    // The deployed code cannot return once the version or the ring's generation has been raised.
    const version = async () => {
      return `${(await hosts[0].inspect('any')).ownerVersion} ${hosts[0].ring.status.generation}`
    }

    await load(0)
    const deployedVersion = await version()
    await rollTo(next)
    if ((await version()) === deployedVersion) await rollTo(deployed)
  })
})
