import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import { freePort } from '../../support/free-port.js'
import { until } from '../../support/until.js'
import { programNamed } from '../../support/programs.js'

/** A response of the API server. `warning` includes violations of a Pod Security Standard. */
export interface ApiResponse {
  readonly status: number
  readonly warning: string | undefined
  readonly body: any
}

const PROGRAMS = ['etcd', 'kube-apiserver', 'kube-controller-manager'] as const

/**
 * A Kubernetes control plane on the loopback interface, with its own certificate and token. It has
 * no kubelet, so pods are stored but never run.
 */
export class ControlPlane {
  readonly dir: string
  port = 0
  private readonly programs = new Map(PROGRAMS.map((name) => [name, programNamed(name)]))
  private readonly token = randomUUID()
  private readonly children: ChildProcess[] = []
  private failure: Error | undefined

  constructor(t: Test) {
    this.dir = mkdtempSync(join(tmpdir(), 'gyre-kubernetes-'))
    t.teardown(async () => {
      const running = this.children.filter((child) => child.kill('SIGKILL'))
      await Promise.all(running.map((child) => once(child, 'close')))
      rmSync(this.dir, { recursive: true })
    })
  }

  async start(): Promise<void> {
    const certificate = `req -x509 -newkey rsa:2048 -nodes -days 1 -keyout key.pem -out ca.crt -subj /CN=api -addext subjectAltName=IP:127.0.0.1`
    execFileSync('openssl', certificate.split(' '), { cwd: this.dir, stdio: 'pipe' })
    writeFileSync(join(this.dir, 'tokens.csv'), `${this.token},admin,1,system:masters\n`)
    const etcd = `http://127.0.0.1:${await freePort()}`
    this.run('etcd', {
      'listen-client-urls': etcd,
      'advertise-client-urls': etcd,
      'listen-peer-urls': `http://127.0.0.1:${await freePort()}`,
    })
    this.port = await freePort()
    this.run('kube-apiserver', {
      'etcd-servers': etcd,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'endpoint-reconciler-type': 'none',
      'secure-port': this.port,
      'tls-cert-file': 'ca.crt',
      'tls-private-key-file': 'key.pem',
      'token-auth-file': 'tokens.csv',
      'authorization-mode': 'RBAC',
      'service-account-issuer': 'https://127.0.0.1',
      'service-account-key-file': 'ca.crt',
      'service-account-signing-key-file': 'key.pem',
      'service-cluster-ip-range': '10.96.0.0/24,fd00:96::/112',
    })
    await until(async () => {
      if (this.failure !== undefined) throw this.failure
      const ready = await this.call('GET', '/readyz').catch(() => sleep(200))
      return ready?.status === 200
    }, 120_000)
    const cluster = { server: `https://127.0.0.1:${this.port}`, 'certificate-authority': 'ca.crt' }
    const kubeconfig = {
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token: this.token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    }
    writeFileSync(join(this.dir, 'kubeconfig'), JSON.stringify(kubeconfig))
    this.run('kube-controller-manager', {
      kubeconfig: 'kubeconfig',
      controllers: 'endpointslice-controller',
      'leader-elect': 'false',
      'secure-port': 0,
    })
  }

  /** Sends a request as an administrator. */
  async call(method: string, path: string, body?: unknown): Promise<ApiResponse> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const headers = { authorization: `Bearer ${this.token}`, 'content-type': type }
    const ca = readFileSync(join(this.dir, 'ca.crt'))
    const signal = AbortSignal.timeout(30_000)
    const options = { host: '127.0.0.1', port: this.port, method, path, headers, ca, signal }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(options, resolve).on('error', reject).end(JSON.stringify(body))
    })
    const content = await text(response)
    return {
      status: response.statusCode as number,
      warning: response.headers.warning,
      body: content.startsWith('{') ? JSON.parse(content) : content,
    }
  }

  /**
   * Creates an object with strict validation.
   * @throws Error if the API server rejects the object or warns about it
   */
  async create(object: any, namespace?: string): Promise<void> {
    const { apiVersion, kind } = object
    const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
    const scope = namespace === undefined ? '' : `/namespaces/${namespace}`
    const path = `${group}${scope}/${kind.toLowerCase().replace(/y$/, 'ie')}s?fieldValidation=Strict`
    const { status, warning, body } = await this.call('POST', path, object)
    if (status !== 201 || warning !== undefined) {
      throw new Error(`${kind} ${object.metadata.name}: ${warning ?? body.message ?? body}`)
    }
  }

  private run(name: (typeof PROGRAMS)[number], flags: Record<string, string | number>): void {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
    // An empty environment keeps the programs away from any cluster that the user has configured.
    const child = spawn(this.programs.get(name) as string, args, {
      cwd: this.dir,
      env: {},
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    let log = ''
    child.stderr.on('data', (chunk) => (log = `${log}${chunk}`.slice(-2_000)))
    child.on('close', () => (this.failure ??= new Error(`${name} has exited: ${log}`)))
    this.children.push(child)
  }
}
