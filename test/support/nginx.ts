import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tap'
import './children.js'
import { freePort } from './free-port.js'
import { until } from './until.js'

const NGINX = '/usr/sbin/nginx'
/** The requests of Socket.IO stick to one server by their query parameter `user`. */
const BALANCER = `proxy_http_version 1.1;
  proxy_set_header Upgrade $http_upgrade;
  proxy_set_header Connection $upgrade;
  location /socket.io/ { proxy_pass http://sticky; }`

/** The reason why nginx cannot be started on this machine, or undefined if it can. */
export const noNginx: string | undefined = existsSync(NGINX) ? undefined : `no ${NGINX}`

export interface Nginx {
  readonly url: string
  /** Returns the status and the path of each request that has finished, as in `502 /a`. */
  finished(): string[]
}

/**
 * Starts nginx on loopback as a reverse proxy for a port, with its default timeouts and buffering. With
 * an array of ports, it is a load balancer that keeps its connections alive and passes on WebSockets.
 */
export async function startNginx(t: Test, upstream: number | readonly number[]): Promise<Nginx> {
  const isBalancer = Array.isArray(upstream)
  const servers = [upstream]
    .flat()
    .map((one) => `server 127.0.0.1:${one} max_fails=0;`)
    .join(' ')
  const port = await freePort()
  const configuration = `events {}
    http {
      map $http_upgrade $upgrade { default upgrade; '' ''; }
      upstream any { ${servers} ${isBalancer ? 'keepalive 64;' : ''} }
      upstream sticky { hash $arg_user; ${servers} keepalive 64; }
      server {
        listen 127.0.0.1:${port};
        location = /nginx { return 204; }
        proxy_set_header Host $http_host;
        location / { proxy_pass http://any; }
        ${isBalancer ? BALANCER : ''}
      }
    }`
  return runNginx(t, port, configuration)
}

/** Runs nginx in a temporary folder, with a configuration that listens on the given port. */
export async function runNginx(t: Test, port: number, configuration: string): Promise<Nginx> {
  const dir = mkdtempSync(join(tmpdir(), 'gyre-nginx-'))
  // As root, nginx runs its workers as another user.
  chmodSync(dir, 0o755)
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  const files = `${folders.map((name) => `${name}_temp_path ${name};`).join(' ')}
    log_format short '$status $uri';
    access_log access.log short;`
  const local = configuration.replace('http {', (start) => start + files)
  writeFileSync(join(dir, 'nginx.conf'), `daemon off; pid nginx.pid; ${local}`)
  const child = spawn(NGINX, ['-p', dir, '-c', 'nginx.conf', '-e', 'error.log'], {
    stdio: 'ignore',
  })
  const exited = once(child, 'exit')
  t.teardown(async () => {
    child.kill()
    await exited
    rmSync(dir, { recursive: true })
  })
  const url = `http://127.0.0.1:${port}`
  await until(() => fetch(`${url}/nginx`).then(Boolean, () => false))
  return { url, finished: () => readFileSync(join(dir, 'access.log'), 'utf8').split('\n') }
}
