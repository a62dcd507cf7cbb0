/** True if long tests run in their complete form, as they do in `npm run test:soak -- rounds`. */
export const isWhole: boolean = process.env.TEST_ROUNDS === 'all'

/** Returns the number of iterations for a test: `all` in the soak, and `some` otherwise. */
export function rounds(all: number, some: number = Math.ceil(all / 4)): number {
  return isWhole ? all : some
}
