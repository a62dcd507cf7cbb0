import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { attempt } from '../../base/attempt.js'
import { MAX_STRING_BYTES } from '../members/traits.js'

/** The name is part of the member's metadata, which has little room. */
const NAME_LENGTH = 10

/**
 * Returns the default of the option `host`. The containers of a Linux machine have their own host
 * names, but share the kernel's boot id. Clones of a running virtual machine share that id too, so the
 * name depends on the zone. Otherwise, the members of such clones would never be placed apart.
 */
export function machineName(zone: string | undefined): string {
  return digestOf(`${bootId() ?? hostname()} ${zone ?? ''}`)
}

/** Replaces a `host` that is too long for the metadata, as the name of a Kubernetes node can be. */
export function fitMachineName(host: string): string {
  return Buffer.byteLength(host) > MAX_STRING_BYTES ? digestOf(host) : host
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, NAME_LENGTH)
}

function bootId(): string | undefined {
  return attempt(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() || undefined)
}
