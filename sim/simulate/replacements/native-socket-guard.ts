import { refuse } from '../context/call-site.js'
import { diverted } from '../context/replaced-properties.js'

// Hyperswarm opens its sockets in the addon udx-native, and by default contacts public servers. The
// guard is permanent, because a process may load or call the addon after its simulation has ended.

/**
 * The addon's functions that reach the network. Hyperswarm swallows the errors of `bind`, but its
 * constructor first watches the network interfaces, and passes that error on to the program.
 */
const NETWORK_FUNCTION =
  /^udx_napi_(interface_event_init|lookup|socket_(init|bind|send)|stream_(connect|send|writev?$))/

let isInstalled = false

/** Makes Hyperswarm throw in simulated code, whether it has been loaded already or is loaded later. */
export function guardNativeSockets(): void {
  if (isInstalled) return
  isInstalled = true
  // Under Jest, `require.cache` and `require.extensions` are imitations.
  const { _cache: cache, _extensions: loaders } = Object(process.getBuiltinModule('node:module'))
  for (const file in cache) if (file.endsWith('.node')) guard(Object(cache[file]?.exports))
  const load = loaders?.['.node']
  if (load === undefined) return
  loaders['.node'] = (module: NodeJS.Module, file: string): void => {
    load(module, file)
    guard(Object(module.exports))
  }
}

function guard(addon: Record<string, () => unknown>): void {
  for (const name of Object.keys(addon).filter((one) => NETWORK_FUNCTION.test(one))) {
    addon[name] = diverted(addon[name], ({ context }) => {
      const remedy = 'disable Hyperswarm in the test, and call joinCluster without its transport'
      refuse(context, 'use a native socket of Hyperswarm', remedy)
    })
  }
}
