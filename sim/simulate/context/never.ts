/**
 * A promise that never settles. It is returned to code whose simulated process has exited, so that
 * the code never continues past its `await`.
 */
export const NEVER: Promise<never> = new Promise(() => {})
