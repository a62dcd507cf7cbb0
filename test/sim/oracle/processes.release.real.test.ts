import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { createInterface } from 'node:readline'
import t from 'tap'
import { NetworkNamespace, withoutNamespaces } from '../../support/namespace.js'
import { entryOf } from '../exec/programs.js'
import { simulatedVerdict } from './simulated-verdict.js'
import { DEADLINE_MS, serviceOf, TRIALS } from './trials.js'

/** Runs a trial on the loopback interface of a new network namespace. */
async function realVerdict(t, name, version) {
  const space = new NetworkNamespace(t)
  const file = entryOf(t, { data: '' })
  const env = { PATH: process.env.PATH, SERVER: '127.0.0.1', FILE: file, VERSION: version }
  const command = ['netns', 'exec', space.name, process.execPath, serviceOf(name)]
  const nodes = []
  const signal = (index, which) => nodes[index].child.kill(which)
  const deployment = {
    file,
    start(index) {
      const child = spawn('ip', command, { env: { ...env, INDEX: `${index}` } })
      const lines = []
      for (const input of [child.stdout, child.stderr]) {
        createInterface({ input }).on('line', (line) => lines.push(line))
      }
      nodes[index] = { child, lines, closed: once(child, 'close') }
    },
    output: (index) => nodes[index].lines,
    kill: (index) => signal(index, 'SIGKILL'),
    async stop(index) {
      signal(index, 'SIGTERM')
      const timer = setTimeout(signal, DEADLINE_MS, index, 'SIGKILL')
      const [code, cause] = await nodes[index].closed
      clearTimeout(timer)
      return code ?? 128 + constants.signals[cause]
    },
    async pause(index, meanwhile) {
      signal(index, 'SIGSTOP')
      await meanwhile()
      signal(index, 'SIGCONT')
    },
    partition() {
      space.rules('drop')
      return () => space.rules('')
    },
  }
  try {
    return await TRIALS[name].run(deployment)
  } finally {
    for (const { child } of nodes) child.kill('SIGKILL')
    await Promise.all(nodes.map(({ closed }) => closed))
  }
}

const skip = withoutNamespaces()

for (const [name, { buggy, fixed }] of Object.entries(TRIALS)) {
  t.test(`real and simulated processes give the same verdicts on ${name}`, { skip }, async (t) => {
    const real = await Promise.all([realVerdict(t, name, 'buggy'), realVerdict(t, name, 'fixed')])
    t.same(real, [buggy, fixed], 'real')
    t.same(
      [await simulatedVerdict(t, name, 'buggy', 2), await simulatedVerdict(t, name, 'fixed', 2)],
      real,
      'simulated',
    )
  })
}
