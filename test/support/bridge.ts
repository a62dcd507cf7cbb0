/**
 * Separates two groups, while every other node deliberately still reaches both. `world.partition`
 * would warn of those nodes. Returns a function that restores the links.
 */
export function bridge(world, [one, other]: readonly (readonly number[])[]): () => void {
  const cuts = [world.cut(one, other), world.cut(other, one)]
  return () => cuts.forEach((restore) => restore())
}
