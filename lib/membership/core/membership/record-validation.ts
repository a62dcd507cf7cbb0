import { badOption, GyreError } from '../../../base/error.js'
import { utf8Length } from '../../../base/utf8.js'
import { MAX_ID_BYTES } from '../view/member-directory.js'
import { MAX_META_BYTES } from '../view/member-table.js'
import { PROOF_BYTES } from './member-signature-verifier.js'

/**
 * Checks that a member id is 1 to 128 bytes of valid UTF-8.
 * @throws GyreError `BAD_ID`
 */
export function checkId(id: string): void {
  const length = utf8Length(id)
  if (length >= 1 && length <= MAX_ID_BYTES) return
  const got = length < 0 ? 'a lone surrogate' : `${length} bytes`
  throw new GyreError(
    'BAD_ID',
    `expected a member id of 1 to ${MAX_ID_BYTES} bytes of UTF-8, got ${got}`,
  )
}

/**
 * Checks that the metadata is small enough for this member's record to fit into one packet. The
 * packet must also hold the header, the endpoint and two copies of the id.
 * @throws GyreError `BAD_OPTION`
 */
export function checkMeta(meta: Uint8Array, id: string, mtuBytes: number, isSigned: boolean): void {
  const proofBytes = isSigned ? PROOF_BYTES + 2 : 0
  const most = Math.min(MAX_META_BYTES, mtuBytes - 64 - proofBytes - 2 * utf8Length(id))
  if (meta.length <= most) return
  throw badOption(`meta: expected at most ${most} bytes, got ${meta.length}`)
}
