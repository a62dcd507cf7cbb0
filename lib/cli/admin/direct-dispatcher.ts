import buildConnector from 'undici/lib/core/connect.js'
import Agent from 'undici/lib/dispatcher/agent.js'
import { refusingSelf } from '../../network/transport/internal.js'

/** The options with which `fetch` ignores the proxy of `NODE_USE_ENV_PROXY`. */
export const DIRECT: object = {
  dispatcher: new Agent({ connect: refusingSelf(buildConnector({})) }),
}
