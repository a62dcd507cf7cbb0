import { spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { GyreError, badOption } from '../base/error.js'
import { newKey } from '../network/encryption/index.js'
import { parse, UsageError, type Terminal } from '../terminal/index.js'
import { writeSecret } from './flags/key-files.js'

export const INIT_HELP = `gyre init FOLDER — create a new service from a template

Creates a TypeScript service that starts as one process, and can grow to several hosts. The service
includes tests, graceful shutdown, health checks, a Dockerfile, a Kubernetes manifest and an
encryption key. FOLDER must be a new or empty folder. The service is named after it.

  --template NAME       The kind of service (default: entities). "entities" keeps one object for
                        each user in a SQLite file. "workers" divides a list of targets among the
                        members, runs a worker for each target, and needs no database.`

interface Template {
  /** The folder within `examples`. */
  readonly folder: string
  /** The packages that the template needs in addition to gyre. */
  readonly dependencies?: Readonly<Record<string, string>>
}

const TEMPLATES: Readonly<Record<string, Template>> = {
  entities: { folder: 'new-service' },
  workers: { folder: 'workers-service', dependencies: { 'p-limit': '^7.1.0' } },
}

/**
 * Maps placeholder file names in the template to the real names. The template cannot use the real
 * names, because npm treats such files specially when it packages gyre.
 */
const RENAMED = {
  '_package.json': 'package.json',
  _gitignore: '.gitignore',
  _dockerignore: '.dockerignore',
}
/** The files that every template takes from the folder of the template `entities`. */
const SHARED = [
  ...Object.keys(RENAMED),
  'Dockerfile',
  'kubernetes.yaml',
  'src/settings.ts',
  'tsconfig.json',
]
/** Matches the lines between the comments `# <NAME>` and `# </NAME>`, which only one template keeps. */
const SECTION = /^ *# <(\w+)>\r?\n([^]*?)^ *# <\/\1>\r?\n/gm
/** The placeholder service name that is used throughout the template. */
const NAME = 'new-service'

/** Returns the root folder of the running gyre package. */
const ownFolder = (): string => {
  return dirname(createRequire(import.meta.url).resolve('gyre/package.json'))
}

/**
 * Runs `gyre init` and resolves with the exit code. `gyre` is the folder of the gyre package on
 * which the new service will depend.
 */
export async function init(
  args: readonly string[],
  terminal: Terminal,
  gyre: string = ownFolder(),
): Promise<number> {
  const { positionals, values } = parse(args, { template: { type: 'string' } })
  if (positionals.length !== 1) throw new UsageError('expected one folder name as the argument')
  const { template = 'entities' } = values
  if (!Object.hasOwn(TEMPLATES, template)) {
    throw new UsageError(
      `--template: expected ${Object.keys(TEMPLATES).join(' or ')}, got "${template}"`,
    )
  }
  const folder = resolve(positionals[0])
  const name = basename(folder)
  // The name must be valid both as an npm package name and as a Kubernetes resource name.
  if (!/^[a-z]([a-z0-9-]{0,48}[a-z0-9])?$/.test(name)) {
    throw new UsageError(
      `expected a folder name of up to 50 lowercase letters, digits and hyphens (starting with a letter and not ending with a hyphen), got "${name}"`,
    )
  }
  try {
    if (existsSync(folder) && readdirSync(folder).length > 0) {
      throw badOption(`folder "${positionals[0]}" is not empty; choose a new or empty folder`)
    }
    copyTemplate(template, folder, name, gyre)
  } catch (cause) {
    if (cause instanceof GyreError) throw cause
    const { code } = cause as NodeJS.ErrnoException
    throw new GyreError('BAD_OPTION', `cannot write ${positionals[0]}: ${code}`, { cause })
  }
  terminal.out(
    `created ${positionals[0]}. To try it, run: cd ${positionals[0]} && npm install && npm test`,
  )
  return 0
}

/**
 * Copies the template, substitutes the service's name, and makes the service depend on the given
 * gyre package.
 */
function copyTemplate(template: string, folder: string, name: string, gyre: string): void {
  const { version, files } = JSON.parse(
    readFileSync(join(gyre, 'package.json'), 'utf8'),
  ) as Manifest
  const tarball = `gyre-${version}.tgz`
  // The `dist/published` marker exists only in builds made by `npm publish`. An unpublished build
  // cannot be installed from the registry, so it is added to the new project as a tarball.
  const isPublished = existsSync(join(gyre, 'dist/published'))
  mkdirSync(folder, { recursive: true })
  if (!isPublished) pack(gyre, files, folder)
  copy(join(gyre, 'examples', TEMPLATES[template].folder), folder)
  for (const file of SHARED) {
    const text = readFileSync(join(gyre, 'examples', TEMPLATES.entities.folder, file), 'utf8')
    const own = text.replaceAll(SECTION, (_, owner, lines) => (owner === template ? lines : ''))
    writeFileSync(join(folder, file), own)
  }
  for (const [from, to] of Object.entries(RENAMED)) renameSync(join(folder, from), join(folder, to))
  for (const file of ['package.json', 'README.md', 'Dockerfile', 'kubernetes.yaml']) {
    edit(join(folder, file), (text) => text.replaceAll(NAME, name))
  }
  writeSecret(join(folder, 'cluster.key'), `${newKey()}\n`)
  const wanted = isPublished ? `^${version}` : `file:${tarball}`
  edit(join(folder, 'package.json'), (text) => {
    const dependencies = { gyre: wanted, ...TEMPLATES[template].dependencies }
    return `${JSON.stringify({ ...JSON.parse(text), dependencies }, undefined, 2)}\n`
  })
  if (isPublished) return
  edit(join(folder, 'Dockerfile'), (text) => text.replace(' package*.json', '$& gyre-*.tgz'))
  // A .gitignore in a parent folder often excludes tarballs, so include this one explicitly.
  edit(join(folder, '.gitignore'), (text) => `${text}!gyre-*.tgz\n`)
  const later = [
    `\`${tarball}\` contains the version of gyre that generated this service. Commit this file, because npm installs gyre from it.`,
    'Once gyre is available from your registry, run `npm install gyre@latest` and delete the file.',
  ]
  edit(join(folder, 'README.md'), (text) => `${text}\n${later.join('\n')}\n`)
}

/**
 * Copies a file or folder. The `filter` option is passed only to make Node bypass its native copy
 * routine. On Windows, that routine crashes or copies nothing when a path contains a non-ASCII
 * letter such as é (nodejs/node#54476 and #61878).
 */
function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: () => true })
}

interface Manifest {
  readonly version: string
  readonly files: readonly string[]
}

function edit(file: string, change: (text: string) => string): void {
  writeFileSync(file, change(readFileSync(file, 'utf8')))
}

/**
 * Packs the given gyre installation or clone into a tarball. A dependency on the folder itself
 * would not work on another machine or in a Docker build.
 */
function pack(gyre: string, files: readonly string[], into: string): void {
  const staging = mkdtempSync(join(tmpdir(), 'gyre-init-'))
  try {
    const tops = new Set(files.map((path) => path.split('/')[0]))
    for (const top of [...tops, 'package.json', 'README.md', 'LICENSE']) {
      copy(join(gyre, top), join(staging, top))
    }
    // Disable the prepare script. The package is already built, and npm would warn about the
    // script.
    edit(join(staging, 'package.json'), (text) => text.replace('"prepare":', '"_prepare":'))
    // If npm started this process, do not pass on its settings, such as the current workspace.
    const own = Object.entries(process.env).filter(([key]) => !/^npm_(?!config_cache$)/i.test(key))
    const { status, error, stderr } = spawnSync('npm', ['pack', '--ignore-scripts'], {
      cwd: staging,
      env: { ...Object.fromEntries(own), npm_config_pack_destination: into },
      shell: process.platform === 'win32',
    })
    if (status === 0) return
    const why = error?.message ?? String(stderr)
    throw badOption(`cannot bundle gyre with the service because 'npm pack' failed: ${why}`)
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
}
