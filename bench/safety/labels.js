/** Returns the labels of the compared systems, in display order. */
export function labelsOf(peer) {
  return {
    memory: 'gyre, memory store',
    smallYoung: 'gyre, memory store, semi-space of 1 MiB',
    redis: 'gyre, Redis',
    replicated: `${peer}, replica`,
    pipelinedReplicated: `${peer}, replica, pipelined`,
    plain: peer,
    pipelined: `${peer}, pipelined`,
  }
}
