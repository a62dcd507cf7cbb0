// Declares the private files of undici that gyre imports. An update could move these files, so
// the release check proxies a request with the newest version that package.json allows.

declare module 'undici/lib/core/connect.js' {
  export { buildConnector as default } from 'undici'
}

declare module 'undici/lib/dispatcher/agent.js' {
  export { Agent as default } from 'undici'
}
