/** Whether tests run at their full size, as they do in `npm run test:soak`. */
export const isFullSize: boolean = process.env.TEST_ROUNDS === 'all'

/** Whether tests include the cases that CI omits, as they do in the soak at either of its sizes. */
export const isSoak: boolean = isFullSize || process.env.TEST_ROUNDS === 'smallest'
