import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join as pathTo } from 'node:path'
import t from 'tap'
import { stringify } from 'yaml'
import { freePort } from '../support/free-port.js'
import { until } from '../support/until.js'
import { type Agent, startAgent } from '../support/agent.js'

// This test evaluates the alerts with a real Prometheus server and real agents. It scrapes every
// second instead of every 30 seconds, and shortens all durations in the rules by the same factor.

const skip =
  spawnSync('prometheus', ['--version']).status === 0 ? false : 'needs prometheus, of Debian'

const COUNT = 5
const SHORTER = 30

/** Divides every duration in the rules, such as `5m`, by `SHORTER`. */
function shortened(rules: string): string {
  return rules.replaceAll(/\b(\d+)([mh])\b/g, (_, count: string, unit: string) => {
    return `${(Number(count) * (unit === 'm' ? 60 : 3_600)) / SHORTER}s`
  })
}

t.test(
  'a rolling restart fires no alert, and a crash fires one that names the member',
  { skip },
  async (t) => {
    const agents: Agent[] = []
    const start = async (index: number): Promise<void> => {
      const before = agents[index]
      const places = before
        ? ['--bind', before.endpoint, '--observe', new URL(before.url).host]
        : ['--observe', '127.0.0.1:0']
      const seeds = agents
        .filter((one) => one !== before)
        .flatMap(({ endpoint }) => ['--seed', endpoint])
      agents[index] = await startAgent(t, `shop-${index}`, [
        '--cluster',
        'shop',
        '--profile',
        'local',
        ...places,
        ...seeds,
      ])
    }
    for (let i = 0; i < COUNT; i++) await start(i)

    const port = await freePort()
    const dir = t.testdir({ 'rules.yaml': shortened(readFileSync('deploy/alerts.yaml', 'utf8')) })
    const config = {
      global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '1s' },
      rule_files: [pathTo(dir, 'rules.yaml')],
      scrape_configs: [
        {
          job_name: 'shop',
          static_configs: [{ targets: agents.map(({ url }) => new URL(url).host) }],
        },
      ],
    }
    writeFileSync(pathTo(dir, 'prometheus.yaml'), stringify(config))
    const flags = {
      'config.file': pathTo(dir, 'prometheus.yaml'),
      'storage.tsdb.path': pathTo(dir, 'data'),
      'web.listen-address': `127.0.0.1:${port}`,
      'query.lookback-delta': '10s',
      'log.level': 'error',
    }
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
    const prometheus = spawn('prometheus', args, { stdio: 'inherit' })
    t.teardown(async () => {
      prometheus.kill('SIGKILL')
      await once(prometheus, 'exit')
    })
    const ask = async (query: string): Promise<readonly Record<string, string>[]> => {
      const url = `http://127.0.0.1:${port}/api/v1/query?${new URLSearchParams({ query })}`
      // Until Prometheus is ready, the request fails or the response is not JSON.
      const read = async (): Promise<any> => (await fetch(url)).json()
      const answer = await read().catch(() => undefined)
      return answer?.data?.result.map(({ metric }: any) => metric) ?? []
    }
    const everFired =
      'group by (alertname, member) (last_over_time(ALERTS{alertstate="firing"}[5m]))'
    await until(async () => (await ask('up == 1')).length === COUNT)

    for (let i = 0; i < COUNT; i++) {
      const { child } = agents[i]
      child.kill('SIGTERM')
      await once(child, 'exit')
      await start(i)
    }
    await until(async () => (await ask('gyre_members{state="alive"} == 5')).length === COUNT)
    t.same(await ask(everFired), [])

    agents[3].child.kill('SIGKILL')
    const firing = 'ALERTS{alertstate="firing"}'
    await until(async () => (await ask(firing)).length > 0)
    t.same(await ask(everFired), [{ alertname: 'GyreMembersFaulty', member: 'shop-3' }])
    await start(3)
    await until(async () => (await ask(firing)).length === 0)
    t.same(await ask(everFired), [{ alertname: 'GyreMembersFaulty', member: 'shop-3' }])
  },
)
