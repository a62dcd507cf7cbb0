/**
 * Returns a number in [0, 1) that depends only on the text. A program makes its choices with this
 * function instead of the simulator's generator, so that both builds receive the same requests.
 */
export function draw(text) {
  let hash = 2166136261
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 16777619)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return ((hash ^ (hash >>> 16)) >>> 0) / 2 ** 32
}

export const pick = (text, values) => values[Math.floor(draw(text) * values.length)]
