// Explains why a member with the user key cannot communicate with a peer. Its operator has configured no
// key, so the advice for a wrong key would mislead.
import { GyreError } from '../../base/error.js'
import type { KeyRefusal } from '../../network/encryption/index.js'
import { decodeStream } from '../../wire/index.js'

const PLAINTEXT_PEER =
  'runs without encryption, whereas a member without keys encrypts with the user key (~/.gyre-key);' +
  " give the running cluster a key: restart its members one at a time with the same keys and unencrypted: 'allow'," +
  ' and then again without unencrypted (see docs/operations/encryption.md)'

/** Describes a seed's refusal of the user key. */
export function describeUserKeyRefusal({ reason }: KeyRefusal): string {
  if (reason === 'NOT_SEALED') return `the peer ${PLAINTEXT_PEER}`
  return (
    'the peer has another cluster name or another encryption key; give all members the same cluster option,' +
    ' and the same keys (--key-file) unless they have the same user and home folder'
  )
}

/**
 * Returns a listener for the first frame of a plaintext connection. It reports the first member of this
 * cluster that has no key, because a seed contacts nobody and would otherwise never learn of the split.
 */
export function reportPlaintextPeer(
  cluster: string,
  report: (fault: GyreError) => void,
): (frame: Uint8Array) => void {
  let hasReported = false
  return (frame) => {
    const message = hasReported ? undefined : decodeStream(frame)
    if (message === undefined || !('offer' in message) || message.offer.cluster !== cluster) return
    hasReported = true
    const problem = `this member has refused a member of cluster "${cluster}" that ${PLAINTEXT_PEER}`
    report(new GyreError('JOIN_REFUSED', problem))
  }
}
