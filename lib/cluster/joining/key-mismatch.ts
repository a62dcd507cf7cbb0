// Explains a peer's refusal of a key that the operator has not configured, which is the user key or a key
// from the keyring. The usual advice for a wrong key would mislead.
import { GyreError } from '../../base/error.js'
import type { KeyRefusal } from '../../network/encryption/index.js'
import { decodeStream } from '../../wire/index.js'
import type { Settings } from './cluster-options.js'

const PLAINTEXT_PEER =
  'runs without encryption, whereas a member without keys encrypts with the user key (~/.gyre-key);' +
  " give the running cluster a key: restart its members one at a time with the same keys and unencrypted: 'allow'," +
  ' and then again without unencrypted (see docs/operations/encryption.md)'

/** Describes the refusal of a command without keys by a member on loopback. */
export const COMMAND_REFUSAL: string =
  'the member has another encryption key; run this command with the same user and home folder as the' +
  " member, or pass --cluster and --key-file with the member's keys, or with its ~/.gyre-key if it has none"

/** Describes a seed's refusal of this member's keys. */
export function describeKeyRefusal(
  { usesUserKey, overridingKeyring }: Settings,
  { reason, message }: KeyRefusal,
): string {
  if (overridingKeyring !== undefined && reason === 'UNKNOWN_KEY')
    return `${message}; this member ignores the keys option (--key-file) in favour of its keyring, so delete ${overridingKeyring} if that option has the cluster's current key`
  if (!usesUserKey) return message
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
