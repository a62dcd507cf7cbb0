/**
 * Returns whether a request can change something, which is the case unless its method is safe (RFC 9110,
 * section 9.2.1). A write is not repeated by default, even if it is a PUT or a DELETE, because its first
 * attempt could finish last and overwrite the writes that followed the retry.
 */
export function isWrite(method: string | undefined): boolean {
  return method !== 'GET' && method !== 'HEAD' && method !== 'OPTIONS'
}
