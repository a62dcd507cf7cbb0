import { type Private, privateField } from './node-internals.js'
import { TLS_MEMBERS } from './plaintext-tls.js'
import { isSimulated } from './tcp-handles.js'

// HTTP/2 needs a native handle, so Node.js wraps a simulated socket in a second `net.Socket`. That
// wrapper forwards only the data. Left alone, a session would appear to be connected immediately, have
// no address, and keep its process alive after `unref`.

/** A property for `net.Socket.prototype`. A wrapper's constructor assigns the inner socket to it. */
export const HTTP2_WRAPPER_HOOK: [string, PropertyDescriptor] = [
  'stream',
  {
    set(this: Private, value: Private) {
      const attributes = { writable: true, configurable: true, enumerable: true }
      Object.defineProperty(this, 'stream', { value, ...attributes })
      const session = isSimulated(value) && sessionOf(value)
      if (!session) return
      mirror(this, value)
      useVirtualTimeouts(session)
      value._handle.onDispose = () => freeStreams(session)
    },
  },
]

/** The key under which a socket refers to its session depends on the version of Node.js. */
function sessionOf(socket: Private): Private | undefined {
  const values = Reflect.ownKeys(socket).map((key) => socket[key])
  return values.find((one) => one?.constructor?.name.endsWith('Http2Session'))
}

function mirror(wrapper: Private, socket: Private): void {
  const handle = socket._handle
  for (const name of ['ref', 'unref', 'getsockname', 'getpeername', 'setKeepAlive']) {
    wrapper._handle[name] = handle[name].bind(handle)
  }
  const copyState = (): void => {
    for (const name of ['connecting', ...Object.keys(TLS_MEMBERS)]) wrapper[name] = socket[name]
  }
  copyState()
  socket.once('connect', () => {
    copyState()
    wrapper.emit('connect')
  })
}

/** Node.js retains an open stream, and with it the whole simulation. No listener may run any more. */
function freeStreams(session: Private): void {
  for (const stream of privateField(session, /^state$/)?.streams.values() ?? []) {
    session.emit = stream.emit = () => false
    stream.destroy()
  }
}

function useVirtualTimeouts(session: Private): void {
  const { request } = session
  withVirtualTimeout(session).on('stream', withVirtualTimeout)
  if (request) session.request = (...args: []) => withVirtualTimeout(request.apply(session, args))
}

/** Stops the real timer that `setTimeout` starts, and redirects its refreshes to a virtual timer. */
function withVirtualTimeout(owner: Private): Private {
  const { setTimeout: start } = owner
  let timer: NodeJS.Timeout | undefined
  owner.setTimeout = (ms: number, callback?: () => void): Private => {
    start.call(owner, ms, callback)
    clearTimeout(timer)
    const real = privateField(owner, /^timeout$/)
    if (!real || ms === 0) return owner
    real.close()
    timer = setTimeout(() => owner._onTimeout(), ms).unref()
    real.refresh = () => timer?.refresh()
    return owner
  }
  return owner
}
