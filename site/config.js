import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { defineConfig } from 'vitepress'

const page = (text, link) => ({ text, link })

/** Derives an anchor from a heading as GitHub does, so that the same links work in both places. */
const slugify = (heading) =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')

/** Returns the sections of a document that list pages. The build runs in the repository's root. */
function pageLists(file) {
  const sections = readFileSync(file, 'utf8').split(/^## /m).slice(1)
  const lists = sections.map((section) => ({
    text: section.split('\n', 1)[0],
    items: [...section.matchAll(/^- \[(.+)\]\((.+)\.md\)/gm)].map(([, text, path]) => {
      return page(text, posix.join('/', posix.dirname(file), path))
    }),
  }))
  return lists.filter(({ items }) => items.length > 0)
}

export default defineConfig({
  title: 'gyre',
  description: 'Leaderless cluster membership and work assignment for Node.js',
  // GitHub Pages serves a project's site under the name of its repository.
  base: process.env.SITE_BASE ?? '/',
  cleanUrls: true,
  markdown: {
    theme: { light: 'github-light-high-contrast', dark: 'github-dark-high-contrast' },
    anchor: { slugify },
  },
  // These files are served unchanged, so VitePress does not know them as pages. A partial build
  // also lacks most pages.
  ignoreDeadLinks: process.env.SITE_IS_PARTIAL === '1' || [
    /proto\/[\w-]+\.proto$/,
    /LICENSE$/,
    /deploy\/(Dockerfile|gyre\.(service|lua))$/,
  ],
  themeConfig: {
    search: { provider: 'local' },
    nav: [
      page('Tutorial', '/docs/tutorial-jobs'),
      page('Documentation', '/docs/README'),
      page('Playground', '/playground'),
      page('Types', '/api/'),
      page('Changelog', '/CHANGELOG'),
    ],
    sidebar: ['docs/README.md', 'CONTRIBUTING.md'].flatMap(pageLists),
    outline: [2, 3],
  },
})
