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
      page('Guide', '/docs/guide'),
      page('Playground', '/playground'),
      page('Reference', '/api/'),
      page('Changelog', '/CHANGELOG'),
    ],
    sidebar: [
      {
        text: 'Begin',
        items: [
          page('In ten minutes', '/README'),
          page('Guide', '/docs/guide'),
          page('Routing requests', '/docs/requests'),
          page('Playground', '/playground'),
        ],
      },
      {
        text: 'Use it',
        items: [
          page('HTTP through any framework', '/docs/http'),
          page('Ownership and fencing', '/docs/ownership'),
          page('Discovery', '/docs/discovery'),
          page('Callbacks', '/docs/callbacks'),
          page('Lease stores', '/docs/stores'),
          page('Sidecar: any language', '/docs/sidecar'),
          page('Building', '/docs/building'),
          page('Migrating', '/docs/migrating'),
          page('Test your service', '/docs/simulator'),
          page('Faults of the simulator', '/docs/faults'),
        ],
      },
      {
        text: 'Operate it',
        items: [
          page('Operations', '/docs/operations'),
          page('Security', '/SECURITY'),
          page('Compatibility', '/docs/compatibility'),
          page('Debugging', '/docs/debugging'),
        ],
      },
      {
        text: 'Look it up',
        items: [
          page('API', '/api/'),
          page('Options', '/docs/options'),
          page('Errors', '/docs/errors'),
          page('Glossary', '/docs/glossary'),
          page('Promises, each with its test', '/docs/promises'),
          page('Measured', '/docs/measured'),
        ],
      },
      {
        text: 'How it works',
        items: [
          page('The protocol', '/docs/protocol'),
          page('Architecture', '/ARCHITECTURE'),
          page('Walkthroughs', '/docs/walkthroughs'),
          page('Decisions', '/docs/decisions'),
          page('How the checks are proved', '/docs/checks'),
          page('Contributing', '/CONTRIBUTING'),
        ],
      },
    ],
    outline: [2, 3],
  },
})
