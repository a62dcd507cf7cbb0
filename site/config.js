import { defineConfig } from 'vitepress'

const page = (text, link) => ({ text, link })

export default defineConfig({
  title: 'gyre',
  description: 'Leaderless cluster membership and work assignment for Node.js',
  cleanUrls: true,
  markdown: { theme: { light: 'github-light-high-contrast', dark: 'github-dark-high-contrast' } },
  // It is served as it is.
  ignoreDeadLinks: [/proto\/gyre\.proto$/],
  themeConfig: {
    search: { provider: 'local' },
    nav: [
      page('Guide', '/docs/guides/guide'),
      page('Playground', '/playground'),
      page('Reference', '/api/'),
      page('Changelog', '/CHANGELOG'),
    ],
    sidebar: [
      {
        text: 'Begin',
        items: [
          page('In ten minutes', '/README'),
          page('Guide', '/docs/guides/guide'),
          page('Routing requests', '/docs/guides/requests'),
          page('Playground', '/playground'),
        ],
      },
      {
        text: 'Use it',
        items: [
          page('HTTP through any framework', '/docs/guides/http'),
          page('Ownership and fencing', '/docs/guides/ownership'),
          page('Discovery', '/docs/guides/discovery'),
          page('Callbacks', '/docs/reference/callbacks'),
          page('Lease stores', '/docs/guides/lease-stores'),
          page('Sidecar: any language', '/docs/guides/sidecar'),
          page('Building', '/docs/installation'),
          page('Migrating', '/docs/guides/migrating'),
          page('Test your service', '/docs/guides/simulator'),
          page('Faults of the simulator', '/docs/reference/simulator-faults'),
        ],
      },
      {
        text: 'Operate it',
        items: [
          page('Operations', '/docs/operations/operations'),
          page('Security', '/SECURITY'),
          page('Compatibility', '/docs/reference/compatibility'),
          page('Debugging', '/docs/operations/troubleshooting'),
        ],
      },
      {
        text: 'Look it up',
        items: [
          page('API', '/api/'),
          page('Options', '/docs/reference/configuration'),
          page('Errors', '/docs/reference/errors'),
          page('Glossary', '/docs/reference/glossary'),
          page('Promises, each with its test', '/docs/reference/guarantees'),
          page('Measured', '/docs/reference/benchmarks'),
        ],
      },
      {
        text: 'How it works',
        items: [
          page('The protocol', '/docs/internals/protocol'),
          page('Architecture', '/ARCHITECTURE'),
          page('Walkthroughs', '/docs/internals/code-tours'),
          page('Decisions', '/docs/internals/decisions'),
          page('How the checks are proved', '/docs/internals/verification'),
          page('Contributing', '/CONTRIBUTING'),
        ],
      },
    ],
    outline: [2, 3],
  },
})
