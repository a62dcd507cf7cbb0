import { resolve } from 'node:path'
import { simulate } from 'gyre/sim'
import t from 'tap'
import { documentsIn } from '../deploy/platforms/files.js'
import { rounds } from '../support/rounds.js'

// Runs the entity template with the variables of its manifest, in pods that share machines. The
// counts that a client reads show whether data was lost.

const USERS = 100
const CLUSTER_KEY = Buffer.alloc(32, 1).toString('base64')
const ZONE_LABEL = "metadata.labels['topology.kubernetes.io/zone']"
const MAIN = resolve('examples/new-service/src/main.ts')

const manifest = documentsIn('examples/new-service/kubernetes.yaml')
const [{ env: VARIABLES }] = manifest.find(({ kind }) => kind === 'StatefulSet').spec.template.spec
  .containers
const [[ZONE]] = documentsIn(
  'docs/operations/platforms/kubernetes.md#Survive the loss of a node or a zone',
)

/** Returns a program that starts each pod as Kubernetes would. `placeOf` returns a pod's machine and zone. */
function pods(variables, placeOf) {
  return (node) => {
    const { machine, zone = '' } = placeOf(node.index)
    const fields = {
      'metadata.name': node.name,
      'metadata.namespace': 'shop',
      'spec.nodeName': `machine-${machine}`,
      'status.podIP': `10.0.0.${node.index + 1}`,
      [ZONE_LABEL]: zone,
    }
    const env = { CLUSTER_KEY, STORE: 'memory' }
    for (const { name, value, valueFrom } of variables) {
      if (valueFrom?.secretKeyRef) continue
      env[name] =
        value?.replaceAll(/\$\((\w+)\)/g, (_, other) => env[other]) ??
        fields[valueFrom.fieldRef.fieldPath]
    }
    node.exec(MAIN, { env })
  }
}

/** Adds a visit for every user through the first pod, and returns how many got another count or an error. */
async function wrongCounts(expected) {
  const counts = Array.from({ length: USERS }, async (_, user) => {
    return (await fetch(`http://node-0:3000/visits/user-${user}`)).text()
  })
  return (await Promise.all(counts)).filter((count) => count !== `${expected}\n`).length
}

/** Fills the store, disconnects some of six pods for good, and returns how many visits then go wrong. */
async function usersLost(program, lost, seed = 1) {
  let result
  await simulate({ nodes: 6, seed, program }, async (world) => {
    await world.sleep(8_000)
    if ((await wrongCounts(1)) > 0) throw new Error('the service has not started')
    for (const pod of lost) world.crash(pod)
    result = await wrongCounts(2)
  })
  return result
}

const onThreeMachines = (pod) => ({ machine: pod % 3 })
const inThreeZones = (pod) => ({ machine: pod, zone: `zone-${pod % 3}` })

t.test('the manifest keeps every entity when one of three machines is lost', async (t) => {
  for (let seed = 1; seed <= rounds(10, 1); seed++) {
    const machine = 1 + (seed % 2)
    // The variable of the zone is empty, as on a version of Kubernetes without the label.
    const program = pods([...VARIABLES, ZONE], onThreeMachines)
    t.equal(await usersLost(program, [machine, machine + 3], seed), 0, `seed ${seed}`)
  }
})

t.test("the same loss costs entities without the node's name", async (t) => {
  const others = VARIABLES.filter(({ name }) => name !== 'NODE_NAME')
  t.ok((await usersLost(pods(others, onThreeMachines), [2, 5])) > 0)
})

t.test('the documented variable keeps every entity when one of three zones is lost', async (t) => {
  t.equal(await usersLost(pods([...VARIABLES, ZONE], inThreeZones), [2, 5]), 0)
})

t.test('a pod in a crash loop gets no slots on the machines that the manifest names', async (t) => {
  for (const [nodes, machines] of [
    [4, 4],
    [6, 3],
  ]) {
    const program = pods(VARIABLES, (pod) => ({ machine: pod % machines }))
    await simulate({ nodes, seed: 1, program }, async (world) => {
      const owned = () => world.node(3).cluster.ring('visits').owned.length
      await world.sleep(5_000)
      t.ok(owned() > 0)
      for (let crash = 0; crash < 2; crash++) {
        world.kill(3)
        await world.sleep(1_000)
        world.start(3)
        await world.sleep(6_000)
      }
      t.equal(owned(), 0, `${nodes} pods on ${machines} machines`)
    })
  }
})
