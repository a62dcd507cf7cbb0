import { createServer } from 'node:http'
import { join } from 'node:path'
import { simulate } from 'gyre/sim'
import t from 'tap'
import { run } from '../package/consumers/project.js'
import { rounds } from '../support/rounds.js'
import { compileWorkers } from './workers-project.js'

// Runs the tests of the template `workers`, and checks that they can fail.

/** Returns the report of the template's tests whose titles match the pattern. */
async function runTests(cwd, pattern, seed = 1) {
  const args = [
    '--test-reporter=tap',
    `--test-name-pattern=${pattern}`,
    'dist/test/service.test.js',
  ]
  const options = { cwd, env: { SEED: `${seed}` } }
  return (await run(process.execPath, args, options).catch((error) => error)).stdout
}

const replace = (pattern, replacement) => (code) => {
  if (code.search(pattern) < 0) throw new Error(`the template does not contain ${pattern}`)
  return code.replace(pattern, replacement)
}

t.test('the tests of the template pass', async (t) => {
  const cwd = await compileWorkers(t)
  t.match(await runTests(cwd, '.'), '# pass 2\n# fail 0')
  for (let seed = 2; seed <= rounds(30, 1); seed++) {
    t.match(await runTests(cwd, 'random faults', seed), '# pass 1\n# fail 0', `seed ${seed}`)
  }
})

t.test('its second test fails if a member starts with an empty list', async (t) => {
  const load = /let targets = (await loadTargets\(cluster, source\))([^]*?)workers\.set\(targets\)/
  const edit = replace(
    load,
    'let targets = new Set<string>()$2workers.set([])\nworkers.set((targets = $1))',
  )
  t.match(await runTests(await compileWorkers(t, edit), 'new member'), /not checked for \d{5} ms/)
})

const main = join(await compileWorkers(t), 'dist/src/main.js')
const CLUSTER_KEY = Buffer.alloc(32).toString('base64')
const program = (node) =>
  node.exec(main, { env: { TARGETS: `http://list.test/${node.index}`, CLUSTER_KEY } })
const targetsOf = (kind, length) =>
  Array.from({ length }, (_, at) => `http://site.test/${kind}/${at}`)
const serveLists = (listOf) => {
  createServer(({ url }, response) => {
    const list = listOf(Number(url.slice(1)))
    response.end(Array.isArray(list) ? list.join('\n') : list)
  }).listen(80, 'list.test')
}

t.test('a list that fails to load is a problem in the status, and changes nothing', async (t) => {
  await simulate({ nodes: 1, seed: 1, program }, async (world) => {
    let list = ['# a comment', 'site.test/secret']
    serveLists(() => list)
    createServer((_, response) => response.end()).listen(80, 'site.test')
    await world.sleep(2_000)
    const { cluster, output } = world.node(0)
    const problems = () => {
      const urgent = cluster.status().troubles.filter((problem) => problem.urgent)
      return urgent.map(({ message }) => message).join()
    }
    t.match(problems(), /the list of targets cannot be loaded: line 2 is not a target$/)
    t.match(output.join('\n'), 'line 2 is not a target ("site.test/secret")')

    const good = targetsOf('up', 5)
    const reloads = [
      [good, /^$/],
      [[], /the list is empty/],
      [['<html>'], /line 1 is not a target/],
      [[`http://site.test/${'x'.repeat(70_000)}`], /line 1 is not a target/],
      [[good.join(',')], /line 1 is not a target/],
      [[good[0], `${good[1]};shop`], /line 2 is not a target/],
      [Buffer.from('http://site.test/café', 'latin1'), /not encoded in UTF-8/],
      [Buffer.from(`\ufeff${good[0]}`, 'utf16le'), /not encoded in UTF-8/],
      [[`\ufeff# saved on a Mac\r${good.join('\r')}`], /^$/],
      [[good[0], `# added later\r${good.slice(1).join('\r\n')}`], /^$/],
      [good, /^$/],
    ]
    for (const [next, expected] of reloads) {
      list = next
      await world.sleep(11_000)
      t.match(problems(), expected)
      t.equal(cluster.ring('targets').status.runningKeys, 5)
    }
  })
})

t.test('the status does not show the URL of the list, which may contain a secret', async (t) => {
  for (const TARGETS of ['http://user:secret@list.test/', 'http://list.test:port/?key=secret']) {
    const withUrl = (node) => node.exec(main, { env: { TARGETS, CLUSTER_KEY } })
    await simulate({ nodes: 1, seed: 1, program: withUrl }, async (world) => {
      await world.sleep(2_000)
      const status = JSON.stringify(world.node(0).cluster.status())
      t.match(status, 'the list of targets cannot be loaded')
      t.notMatch(status, 'secret')
    })
  }
})

t.test('checks wait in order, and a waiting check does not delay a handoff', async (t) => {
  await simulate({ nodes: 2, seed: 1, program }, async (world) => {
    world.kill(1)
    serveLists(() => [...targetsOf('up', 40), ...targetsOf('hanging', 400)])
    const checkedAt = new Map()
    let [open, mostOpen, gapMs] = [0, 0, 0]
    createServer(({ url }, response) => {
      mostOpen = Math.max(mostOpen, ++open)
      response.on('close', () => open--)
      if (url.startsWith('/hanging')) return
      gapMs = Math.max(gapMs, world.now - (checkedAt.get(url) ?? world.now))
      checkedAt.set(url, world.now)
      response.end()
    }).listen(80, 'site.test')
    await world.sleep(55_000)
    gapMs = Math.max(gapMs, world.now - Math.min(...checkedAt.values()))
    t.equal(checkedAt.size, 40)
    // 400 checks of 5 s in 100 places take 20 s.
    t.ok(gapMs <= 21_000, `the longest gap is ${gapMs} ms`)
    t.ok(mostOpen >= 100 && mostOpen <= 105, `${mostOpen} checks were in flight`)

    world.start(1)
    await world.sleep(3_000)
    const ring = world.node(1).cluster.ring('targets')
    t.ok(ring.owned.length > 0)
    t.equal(ring.owned.length, ring.loads().get('node-1'))
  })
})

t.test('the summary counts the targets that no member checks', async (t) => {
  await simulate({ nodes: 3, seed: 1, program }, async (world) => {
    const list = targetsOf('up', 30)
    let outdated
    serveLists((node) => (node === outdated ? list.slice(15) : list))
    const checked = new Set()
    createServer(({ url }, response) => (checked.add(url), response.end())).listen(80, 'site.test')
    await world.sleep(5_000)
    const leader = [0, 1, 2].find(
      (node) => world.node(node).cluster.ring('leader').owned.length > 0,
    )
    for (outdated of [leader, (leader + 1) % 3, undefined]) {
      await world.sleep(21_000)
      checked.clear()
      await world.sleep(10_000)
      const [up, unchecked] = [checked.size, 30 - checked.size]
      t.equal(unchecked > 0, outdated !== undefined)
      const summary = world.node(leader).output.findLast((line) => line.startsWith('summary'))
      t.same(JSON.parse(summary.slice(9)), { targets: 30, up, ...(unchecked > 0 && { unchecked }) })
    }
  })
})

if (rounds(1, 0) > 0) {
  t.test('its first test fails if a worker ignores its signal', async (t) => {
    const edit = (code) =>
      replace(
        /queueCheck\(key, signal,/,
        'queueCheck(key, new AbortController().signal,',
      )(replace(/waitMs\), undefined, \{ signal \}/, 'waitMs)')(code))
    t.match(await runTests(await compileWorkers(t, edit), 'random faults'), /\d members work on/)
  })

  t.test('its first test fails if the leader repeats a stale summary', async (t) => {
    // Each leader keeps the first summary in which the second list of the test is complete.
    const edit = (code) => {
      const stale = 'writeSummary((kept = kept.up === 50 ? kept : addUp(reports)))'
      return `let kept: Counts = {}\n${replace(/writeSummary\(addUp\(reports\)\)/, stale)(code)}`
    }
    const cwd = await compileWorkers(t, edit, 'summary.ts')
    t.match(await runTests(cwd, 'random faults'), '0 members have printed the current summary')
  })
}
