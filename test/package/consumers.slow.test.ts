import { execFile } from 'node:child_process'
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { VERSION } from '../../lib/base/version.js'
// @ts-expect-error -- rules.js is plain JavaScript, because the linter's configuration imports it too.
import { EXTENSIONS } from '../../rules.js'
import '../support/children.js'
import { isSoak } from '../support/soak.js'
import { complaints, diagnosticsOf, TSC, TSC_6 } from './consumers/project.js'

const run = promisify(execFile)

t.setTimeout(600_000)

t.test('a strict program compiles with bundler module resolution', async (t) => {
  t.equal(await complaints(t, TSC, '--module', 'esnext', '--moduleResolution', 'bundler'), '')
})

t.test('a strict program compiles with TypeScript 6', async (t) => {
  t.equal(await complaints(t, TSC_6, '--module', 'nodenext'), '')
})

t.test('a strict program compiles with node10 module resolution', async (t) => {
  const node10 = ['--moduleResolution', 'node10', '--ignoreDeprecations', '6.0']
  // --skipLibCheck is needed because node10 resolution ignores the package.json `imports` field,
  // which gyre's types use.
  t.equal(await complaints(t, TSC_6, '--module', 'esnext', ...node10, '--skipLibCheck'), '')
})

t.test('a compiler that is missing or that fails silently does not pass', async (t) => {
  t.match(await complaints(t, `${TSC}-missing`), /ENOENT/)
  t.match(await complaints(t, 'false'), /Command failed/)
})

t.test('the package is small and passes publint and attw', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'gyre-pack-'))
  t.teardown(() => rmSync(dir, { recursive: true }))
  // Skip the package scripts, because a build would delete dist/ while other tests are using it.
  const pack = [
    'pack',
    '--ignore-scripts',
    '--pack-destination',
    dir,
    '--cache',
    join(dir, 'cache'),
  ]
  await run('npm', pack)
  const tarball = join(dir, `gyre-${VERSION}.tgz`)
  // This generous limit only catches files that are packed by accident.
  t.ok(statSync(tarball).size < 6_000_000, 'the tarball is smaller than 6 MB')
  const bin = (name: string): string => `node_modules/.bin/${name}`
  // attw compiles each entry point separately, so only `npm run test:soak -- consumers` checks all of
  // them. Only Jest's module mapper loads gyre/commonjs. TypeScript code imports the ordinary names.
  const entries = isSoak
    ? ['--exclude-entrypoints', 'commonjs']
    : ['--entrypoints', '.', 'entities']
  const attw = [tarball, '--profile', 'esm-only', ...entries]
  const [{ stdout }] = await Promise.all([
    run(bin('publint'), ['--strict', tarball]),
    t.resolves(run(bin('attw'), attw)),
  ])
  t.match(stdout, /All good/)
})

const BUILT_IN_STORE = 'lib/entities/stores/built-in-store.ts'
const SOCKET_MODULES = ['pre-shared-key-tls', 'self-connections']

t.test('extensions without access to the internals use only the published types', async (t) => {
  const dir = t.testdir()
  // Compile the extensions' sources against the published declarations of all other modules.
  const isType = (file: string): boolean => statSync(file).isDirectory() || file.endsWith('.d.ts')
  cpSync('dist/lib', join(dir, 'lib'), { recursive: true, filter: isType })
  const include = (EXTENSIONS as { path: string; imports: string[] }[])
    .filter(({ imports }) => !imports.includes('internal'))
    .map(({ path }) => path)
  // Extensions may also use the utilities in lib/base, most of which the package does not publish.
  for (const path of [...include, 'lib/base']) cpSync(path, join(dir, path), { recursive: true })
  cpSync('tsconfig.json', join(dir, 'base.json'))
  symlinkSync(join(process.cwd(), 'node_modules'), join(dir, 'node_modules'))
  const files = ['lib/adapters/http/undici-files.d.ts']
  const own = { extends: './base.json', files, include, exclude: ['**/*.d.ts'] }
  writeFileSync(join(dir, 'tsconfig.json'), JSON.stringify(own))
  writeFileSync(join(dir, 'package.json'), '{"type":"module"}')
  const compile = (): Promise<string> => diagnosticsOf(TSC, ['-p', dir])
  // The built-in stores also receive optional hints, which a wrapper must not be able to pass on.
  cpSync(BUILT_IN_STORE, join(dir, BUILT_IN_STORE))
  writeFileSync(
    join(dir, 'lib/databases/batching/hints.ts'),
    `import type {} from '../../entities/stores/entity-store.js'
declare module '../../entities/stores/entity-store.js' {
  interface KeyPageRequest { slots?: readonly number[] | undefined; containing?: string | undefined; order?: string | undefined }
  interface KeyPage { continuity?: unknown }
  interface EntityStore { builtInOpen?: EntityStore['open'] | undefined }
}`,
  )
  // HTTP connections share their TLS settings and their check of the other end with those between members.
  for (const file of SOCKET_MODULES.map((name) => `lib/network/transport/${name}.ts`))
    cpSync(file, join(dir, file))
  writeFileSync(
    join(dir, 'lib/network/transport/internal.ts'),
    SOCKET_MODULES.map((name) => `export * from './${name}.js'`).join('\n'),
  )
  // The database seeds tell a member its own address, and whether their list may be incomplete.
  writeFileSync(
    join(dir, 'lib/databases/postgres/seed-hints.ts'),
    `import type {} from '../../index.js'
declare module '../../membership/discovery/discovery.js' {
  interface Discovery { gyreRegistry?: unknown }
  interface Found { ownIp?: string | undefined; isComplete?: boolean }
}`,
  )
  // The only other exception is the HTTP adapter, which must follow the ring's rules for repeating a request,
  // reports an unreachable peer port as a network fault, and needs keys that no program should read.
  // It also takes part in the timeouts, the handoffs and the leave of a ring.
  const exception = join(dir, 'lib/adapters/http/exception.ts')
  writeFileSync(
    exception,
    `import type { IsolationCheck } from '../../base/load/crash-limit.js'
declare module '../../cluster/rings/ring-peers.js' {
  interface RingPeers extends IsolationCheck {
    readonly peerPortKeys: { activeId(): string; derive(id: string): Buffer | undefined; has(id: string): boolean; onChange(listener: () => void): () => void; isUserKey: boolean; isMixed: boolean; isSimulated: boolean } | undefined
    readonly reportsBlocks: boolean
    readonly hasState: boolean
    readonly times: { readonly longestMs: number; record(durationMs: number): void }
    readonly timeouts: { timeoutOf(setting: string, givenMs: number | undefined, defaultMs: number): number }
    readonly ownRequests: { track(isAwaited: () => boolean): number; untrack(ticket: number): void }
    addPortFault(member: string, sentence: string): () => void
    processState(id: string, instance: string): string
    wasBlockedSince(id: string, time: number): boolean
  }
}
declare module '../../cluster/messages/peer-tokens.js' {
  interface PeerTokens {
    readonly isUsedInPlaintext: boolean
    readonly previous: string | undefined
    fetch(id: string, inPlaintext: boolean): Promise<string>
  }
}
declare module '../../cluster/messages/peer-link.js' {
  interface LinkListener { retire?(): void }
}
declare module '../../cluster/cluster.js' {
  interface Cluster {
    readonly shutdownLimits: {
      readonly extraMs: number
      leaveMs(): number
      addStep(longestMs: () => number): void
      define(setting: string, givenMs: number | undefined, defaultMs: number): () => number
    }
    readonly openRings: import('../../index.js').ClusterRing[]
    abandonRequests(): void
    reportFault(error: Error): void
    delayDeparture(): { isHandingOff(ring: string): boolean; end(): void }
  }
}
declare module '../../cluster/rings/cluster-ring.js' {
  interface ClusterRing {
    forwardAs(kind: object, ...call: Parameters<ClusterRing['forward']>): Promise<Uint8Array>
    handleMixed(
      route: string,
      handler: import('../../index.js').RouteHandler,
      options: object,
      paceOf: (body: Uint8Array) => object,
    ): () => void
    addHandlerLoad(subject: string): {
      mustWait(lane: string, now: number): boolean
      wait(lane: string, caller: object, now: number): Promise<boolean>
      admit(endsAt: number): boolean
      begin(): object
      end(run: object, isAbandoned: () => boolean): number
    }
  }
}`,
  )
  t.equal(await compile(), '')
  rmSync(exception)
  const users = new Set((await compile()).match(/lib\/\S+\.ts(?=\(\d+,\d+\): error)/g))
  t.same(
    [...users],
    [
      'fetch-on-ring',
      'graceful-stop',
      'http-request-router',
      'listener-options',
      'owner-search',
      'peer-gate',
      'peer-http-client',
      'peer-paths',
      'peer-tls',
      'reachability',
      'response-watch',
      'ring-listener',
      'tunnel-socket',
    ].map((name) => `lib/adapters/http/${name}.ts`),
    'only these files need the exception',
  )
  writeFileSync(
    join(dir, 'lib/adapters/http/bad.ts'),
    "import type { ClusterRing } from '../../index.js'\nexport const bad = (ring: ClusterRing): void => ring.end(true)\n",
  )
  t.match(await compile(), /'end' does not exist/, 'the use of an internal method is detected')
})

// A second copy of a module would have its own classes and state, so `instanceof` would fail.
t.test('the bundle contains one copy of each module', async (t) => {
  for (const folders of [/^(lib|sim|chunks)\//, /^commonjs\//]) {
    const modules = (readdirSync('dist', { recursive: true }) as string[])
      .filter((file) => folders.test(file) && file.endsWith('.js'))
      .flatMap((file) => {
        const markers = readFileSync(join('dist', file), 'utf8').match(/^\/\/! lib\/\S+$/gm)
        return Array.from(new Set(markers))
      })
    t.ok(modules.includes('//! lib/entities/sockets/socket-turns.ts'))
    const copies = modules.filter((name, index) => modules.indexOf(name) !== index)
    t.same(copies, [])
  }
})
