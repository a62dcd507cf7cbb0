/**
 * Makes a node of a simulation behave like a process without file descriptors, and returns a function
 * that ends the shortage. The process cannot open connections. Its kernel still accepts connections,
 * which Node.js then closes immediately. Open connections and datagrams are not affected.
 */
export function exhaustDescriptors(world, index) {
  const { instance } = world.node(index)
  const { tcp } = instance
  const { connect } = tcp
  const listeners = new Map(tcp.listeners)
  instance.connect = () => {
    instance.failures.streamsUnopened++
    return Promise.reject(new Error('EMFILE'))
  }
  instance.accept = (end) => end.close()
  tcp.connect = () => undefined
  for (const [port, listener] of listeners) {
    tcp.listeners.set(port, { ...listener, accept: (connection) => connection.close() })
  }
  return () => {
    delete instance.connect
    delete instance.accept
    tcp.connect = connect
    for (const [port, listener] of listeners) tcp.listeners.set(port, listener)
  }
}
