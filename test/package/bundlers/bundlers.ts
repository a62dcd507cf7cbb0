// Describes how each tool builds the service that `gyre init` writes. A build receives the project's
// folder, writes everything that is deployed to `out/` in that folder, and resolves with the
// arguments that start the service there.
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'

export type Build = (project: string) => Promise<string[]>

/** The packages in extras/bundlers. Only the soak check installs them. */
export const TOOLS = resolve('extras/bundlers/node_modules')
const BUN = join(TOOLS, '@oven/bun-linux-x64/bin/bun')

/** Runs a command without the settings of the npm script that started the test. */
export function run(cwd: string, [command, ...args]: string[], settings = {}) {
  const inherited = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_)/i.test(name))
  const env = { ...Object.fromEntries(inherited), ...settings }
  return promisify(execFile)(command, args, { cwd, env, maxBuffer: 2 ** 26 })
}

const esbuild =
  (format: string, file: string): Build =>
  async (project) => {
    const flags = ['--bundle', '--platform=node', `--format=${format}`, `--outfile=out/${file}`]
    const { stderr } = await run(project, [
      resolve('node_modules/.bin/esbuild'),
      'src/main.ts',
      ...flags,
    ])
    if (/warning/i.test(stderr)) throw new Error(stderr)
    return [process.execPath, file]
  }

const bun =
  (target: string, runtime: string): Build =>
  async (project) => {
    await run(project, [
      BUN,
      'build',
      'src/main.ts',
      `--target=${target}`,
      '--outfile=out/main.mjs',
    ])
    return [runtime, 'main.mjs']
  }

async function webpack(project: string) {
  const flags = ['--mode=production', '--target=node', '--output-path=out', '--fail-on-warnings']
  await run(project, [join(TOOLS, '.bin/webpack'), './dist/src/main.js', ...flags])
  return [process.execPath, 'main.js']
}

async function ncc(project: string) {
  await run(project, [join(TOOLS, '.bin/ncc'), 'build', 'dist/src/main.js', '--out', 'out'])
  return [process.execPath, 'index.js']
}

const NEXT_FILES = {
  'package.json': '{}\n',
  'next.config.mjs': "export default { output: 'standalone' }\n",
  'instrumentation.js': `export async function register() {
  if (process.env.NEXT_RUNTIME === 'nodejs') await import('./service/main.js')
}\n`,
  'app/route.js': "export const GET = () => new Response('hello')\n",
}

const next =
  (flag: string): Build =>
  async (project) => {
    const app = join(project, 'next-app')
    rmSync(app, { recursive: true, force: true })
    mkdirSync(join(app, 'app'), { recursive: true })
    cpSync(join(project, 'dist/src'), join(app, 'service'), { recursive: true })
    for (const [name, text] of Object.entries(NEXT_FILES)) writeFileSync(join(app, name), text)
    // Next.js does not follow links out of the project, so its packages are copied.
    await run(project, ['cp', '-anl', `${TOOLS}/.`, 'node_modules']).catch(() => {
      return run(project, ['cp', '-an', `${TOOLS}/.`, 'node_modules'])
    })
    const command = [process.execPath, '../node_modules/next/dist/bin/next', 'build', flag]
    await run(app, command, { NEXT_TELEMETRY_DISABLED: '1' })
    cpSync(join(app, '.next/standalone'), join(project, 'out'), {
      recursive: true,
      dereference: true,
    })
    return [process.execPath, 'next-app/server.js']
  }

/** Yarn does not bundle, but Plug'n'Play keeps the packages in archives instead of node_modules. */
async function yarn(project: string) {
  const out = join(project, 'out')
  const manifest = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'))
  const tarball = manifest.dependencies.gyre.replace('file:', '')
  for (const name of ['dist', tarball])
    cpSync(join(project, name), join(out, name), { recursive: true })
  writeFileSync(join(out, 'package.json'), JSON.stringify({ ...manifest, devDependencies: {} }))
  writeFileSync(join(out, 'yarn.lock'), '')
  const registry = (await run(project, ['npm', 'config', 'get', 'registry'])).stdout.trim()
  await run(out, [join(TOOLS, '.bin/yarn'), 'install'], {
    YARN_NPM_REGISTRY_SERVER: registry,
    YARN_UNSAFE_HTTP_WHITELIST: new URL(registry).hostname,
    YARN_ENABLE_TELEMETRY: '0',
    YARN_ENABLE_GLOBAL_CACHE: '0',
    YARN_ENABLE_IMMUTABLE_INSTALLS: '0',
    YARN_GLOBAL_FOLDER: join(project, 'yarn-cache'),
  })
  // These are the flags that `yarn node` adds.
  return [
    process.execPath,
    '--require=./.pnp.cjs',
    '--loader=./.pnp.loader.mjs',
    'dist/src/main.js',
  ]
}

/** The builds that the short form checks. */
export const COMMON_BUILDS = {
  'esbuild (ES module)': esbuild('esm', 'main.mjs'),
  'esbuild (CommonJS)': esbuild('cjs', 'main.cjs'),
}

/** The further builds that the soak check covers. */
export const OTHER_BUILDS = {
  webpack,
  ncc,
  'Bun (for Node.js)': bun('node', process.execPath),
  'Bun (for Bun)': bun('bun', BUN),
  "Yarn Plug'n'Play": yarn,
  'Next.js (Turbopack)': next('--turbopack'),
  'Next.js (webpack)': next('--webpack'),
}
