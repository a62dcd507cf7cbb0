import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { once } from 'node:events'
import { setGlobalProxyFromEnv } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import t from 'tap'
import { seedsOf } from '../../../lib/membership/discovery/index.js'
import { kubernetesSeeds } from '../../../lib/membership/discovery/kubernetes.js'

const noOpenssl = spawnSync('openssl', ['version']).status !== 0 && 'no openssl'

t.test('Kubernetes discovery', async (t) => {
  t.test(
    'lists the pods of a service, including pods that are not ready',
    { skip: noOpenssl },
    async (t) => {
      const account = mkdtempSync(pathTo(tmpdir(), 'gyre-account-'))
      t.teardown(() => rmSync(account, { recursive: true }))
      const key = pathTo(account, 'key')
      const ca = pathTo(account, 'ca.crt')
      const names = ['-subj', '/CN=api', '-addext', 'subjectAltName=IP:127.0.0.1']
      const made = [
        '-newkey',
        'rsa:2048',
        '-nodes',
        '-x509',
        '-days',
        '2',
        '-keyout',
        key,
        '-out',
        ca,
      ]
      execFileSync('openssl', ['req', ...made, ...names], { stdio: 'ignore' })
      writeFileSync(pathTo(account, 'token'), 'secret\n')
      writeFileSync(pathTo(account, 'namespace'), 'shop')
      const asked: string[] = []
      const slices = [
        { endpoints: [{ addresses: ['10.1.0.4'] }, { addresses: ['10.1.0.5', '10.1.0.4'] }] },
        { endpoints: null },
        { endpoints: [{ addresses: ['fd00::7'] }, { addresses: ['api.example.org'] }] },
      ]
      const server = createServer(
        { key: readFileSync(key), cert: readFileSync(ca) },
        (request, answer) => {
          const { authorization } = request.headers
          asked.push(`${authorization} ${request.url}`)
          answer.statusCode = request.url?.includes('/secret/') ? 403 : 200
          // This is the format in which the Kubernetes API reports an error.
          const refusal = { kind: 'Status', message: 'endpointslices is forbidden: "web"' }
          if (request.url?.includes('/silent/')) return
          if (request.url?.includes('/stalled/')) answer.write('{')
          else if (request.url?.includes('/broken/')) answer.writeHead(500).end('etcd is down')
          else answer.end(JSON.stringify(answer.statusCode === 403 ? refusal : { items: slices }))
        },
      )
      server.listen(0, '127.0.0.1')
      await once(server, 'listening')
      const { port } = server.address() as AddressInfo
      Object.assign(process.env, {
        KUBERNETES_SERVICE_HOST: '127.0.0.1',
        KUBERNETES_SERVICE_PORT: port,
      })
      t.teardown(() => {
        delete process.env.KUBERNETES_SERVICE_HOST
        server.close()
      })
      t.same(await kubernetesSeeds('web:7946', account).find(), {
        endpoints: ['10.1.0.4:7946', '10.1.0.5:7946', '[fd00::7]:7946'],
        failures: [],
      })
      const path = '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices'
      t.same(asked, [`Bearer secret ${path}?labelSelector=kubernetes.io%2Fservice-name%3Dweb`])
      // The API server is not a proxy, so a request that used it as one would fail.
      const restore = setGlobalProxyFromEnv({ HTTPS_PROXY: `http://127.0.0.1:${port}` })
      const direct = await kubernetesSeeds('web:7946', account).find().finally(restore)
      t.same(direct.failures, [], "the request bypasses the environment's proxy")
      const { failures } = await kubernetesSeeds('secret/web:7946', account).find()
      t.match(failures, [
        {
          code: 'SEED_UNRESOLVED',
          message:
            /secret\/web:7946: the Kubernetes API responded with status 403: endpointslices is forbidden: "web"; .* RoleBinding/,
        },
      ])
      const broken = await kubernetesSeeds('broken/web:7946', account).find()
      t.match(broken.failures, [
        { message: /the Kubernetes API responded with status 500: etcd is down/ },
      ])
      for (const namespace of ['silent', 'stalled']) {
        const slow = await kubernetesSeeds(`${namespace}/web:7946`, account, 200).find()
        t.match(slow.failures, [{ message: /the Kubernetes API did not respond within 200 ms/ }])
      }
      slices.splice(0, Infinity, { endpoints: null })
      const starting = await kubernetesSeeds('web:7946', account).find()
      t.match(starting.failures, [{ message: /"web" in namespace "shop" has no pods/ }])
      slices.length = 0
      const misspelt = await kubernetesSeeds('wbe:7946', account).find()
      t.match(misspelt.failures, [{ code: 'SEED_UNRESOLVED', message: /"wbe" .* does not exist/ }])
      const gone = await kubernetesSeeds('web:7946', pathTo(account, 'none')).find()
      t.match(gone.failures, [{ message: /ENOENT/ }], 'there is no service account')
    },
  )

  t.test('fails outside Kubernetes, and requires a service name and a port', async (t) => {
    const { failures } = await seedsOf(['k8s:shop/web:7946']).find()
    t.match(failures, [{ message: /seed k8s:shop\/web:7946: this process is not running in Kube/ }])
    for (const wrong of ['k8s:', 'k8s:web', 'k8s:web:0', 'k8s:a/b/c:1', 'k8s:Web:1']) {
      t.throws(() => seedsOf([wrong]), {
        code: 'BAD_ENDPOINT',
        message: /expected k8s:SERVICE:PORT/,
      })
    }
  })
})
