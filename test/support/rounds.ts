/** True if randomised tests run all of their iterations, as they do in `npm run test:long`. */
export const isWhole: boolean = process.env.TEST_ROUNDS === 'all'

/**
 * Returns the number of iterations for a test. The result is `all` under `npm run test:long`, and
 * `some` otherwise.
 */
export function rounds(all: number, some: number = Math.ceil(all / 4)): number {
  return isWhole ? all : some
}
