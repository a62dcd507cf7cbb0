import { execFileSync } from 'node:child_process'
import t from 'tap'
import { isDead } from '../docs/links.js'
import { nameOf, PREVIOUS_RELEASE } from './releases.js'

// Alert rules, manifests, generated projects and logs outlive the release that produced them by one update, so every
// page and heading that they name must still exist.

const SHIPPED = ['lib', 'sim', 'page', 'deploy', 'examples', 'docs/*.json']
/** A comment in the source is installed together with the manual of its own release. */
const SOURCE_COMMENT = /^\w+:(lib|sim|page)\/[^:]+:\s*(\/?\*|\/\/)/

function pathsNamedBy(commit: string): string[] {
  const args = ['grep', '-I', '--no-line-number', '-F', '.md', commit, '--', ...SHIPPED]
  const lines = execFileSync('git', args, { encoding: 'utf8' }).split('\n')
  return lines
    .filter((line) => !SOURCE_COMMENT.test(line))
    .flatMap((line) => line.match(/docs\/[\w/-]+\.md(#[\w-]+)?/g) ?? [])
}

const commit = PREVIOUS_RELEASE
t.test(`the manual has every page and heading that ${nameOf(commit)} names`, async (t) => {
  const paths = pathsNamedBy(commit)
  t.ok(paths.length > 0)
  t.same(paths.filter(isDead), [])
})
