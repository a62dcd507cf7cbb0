/** Returns the labels of a peer's set-ups, in display order. The first set-up is as safe as the memory store. */
export function labelsOf(peer) {
  return {
    equal: `${peer}, TLS, replica and \`WAIT\``,
    plain: `${peer}, defaults`,
    equalPipelined: `${peer}, TLS, replica and \`WAIT\`, pipelined`,
    pipelined: `${peer}, Unix socket, pipelined`,
  }
}
