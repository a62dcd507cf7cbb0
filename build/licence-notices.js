// The licences of the packages that the build inlines require their notices in every copy. The list of
// those packages is derived from the files that esbuild has read, so a new package cannot be forgotten.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const NOTICES_FILE = 'dist/THIRD-PARTY-NOTICES.txt'

const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/
const NOTICE_NAME = /^(licen[cs]e|copying|notice)\b/i
const INTRODUCTION = 'The files in this folder contain code from the following packages.'

function noticeOf(folder) {
  const read = (file) => readFileSync(join(folder, file), 'utf8').trim()
  const { name, version, license } = JSON.parse(read('package.json'))
  const files = readdirSync(folder).filter((file) => NOTICE_NAME.test(file))
  if (files.length === 0) {
    throw new Error(`cannot inline "${name}" because it has no licence file; import it instead`)
  }
  return [`${name} ${version} (${license})`, ...files.sort().map(read)].join('\n\n')
}

/** Returns the notices of all packages among the inputs of the given esbuild metafiles. */
export function licenceNotices(metafiles) {
  const paths = metafiles.flatMap(({ inputs }) => Object.keys(inputs))
  const folders = new Set(paths.flatMap((path) => PACKAGE_FOLDER.exec(path) ?? []))
  const notices = [...folders].map(noticeOf).sort()
  return `${[INTRODUCTION, ...notices].join(`\n\n${'='.repeat(80)}\n`)}\n`
}
