import { isFullSize } from './soak.js'

/** Returns the number of iterations for a test: `all` in the whole soak, and `some` otherwise. */
export function rounds(all: number, some: number = Math.ceil(all / 4)): number {
  return isFullSize ? all : some
}
